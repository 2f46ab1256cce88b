using Divvy.Coordination.Mirror;

namespace Divvy.WebConsole.Boards;

/// <summary>Gives each instance of a namespace one colour for all pages. An instance keeps it while others come and
/// go, and live instances share a colour only if there are more of them than colours. Thread-safe.</summary>
internal sealed class InstanceColours(Func<NamespaceSnapshot> space)
{
    /// <summary>As many as console.css defines.</summary>
    public const int Count = 12;

    private const int MaxRemembered = 10_000;

    private readonly Lock gate = new();
    private readonly Dictionary<string, int> colours = new(StringComparer.Ordinal);

    public int Of(string instance)
    {
        lock (gate)
        {
            if (!colours.ContainsKey(instance))
                Assign(instance);
            return colours[instance];
        }
    }

    private void Assign(string instance)
    {
        var live = space().Instances.Keys.Select(id => id.Value).ToList();
        if (colours.Count >= MaxRemembered + live.Count)
            colours.Keys.Except(live).ToList().ForEach(gone => colours.Remove(gone));
        var (ofLive, ofAll) = (new int[Count], new int[Count]);
        foreach (var colour in colours.Values)
            ofAll[colour]++;
        foreach (var id in live.Where(colours.ContainsKey))
            ofLive[colours[id]]++;
        foreach (var id in live.Append(instance).Where(id => !colours.ContainsKey(id)))
        {
            var colour = colours[id] = Enumerable.Range(0, Count).MinBy(one => (ofLive[one], ofAll[one]));
            ofLive[colour]++;
            ofAll[colour]++;
        }
    }
}
