using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.History;

/// <summary>The marks of the last day. Each namespace keeps a limited number of each kind, so frequent moves do not
/// displace an election. Thread-safe; a mark is replaced, never changed.</summary>
internal sealed class MarkLog
{
    public const int MaxOfKind = 1_000;

    private readonly Lock gate = new();
    private readonly Dictionary<(string Space, MarkKind Kind), OrderedDictionary<string, HistoryMark>> marks = [];

    /// <summary>Keeps a mark unless it is known.</summary>
    public void Add(HistoryMark mark)
    {
        lock (gate)
        {
            if (!marks.TryGetValue((mark.Namespace, mark.Kind), out var list))
                marks[(mark.Namespace, mark.Kind)] = list = new(StringComparer.Ordinal);
            if (list.TryAdd(mark.Id, mark) && list.Count > MaxOfKind)
                list.Remove(list.Values.MinBy(one => one.TimeMs)!.Id);
        }
    }

    /// <summary>Keeps a mark, or adds its count to the known one.</summary>
    public void Count(HistoryMark mark)
    {
        lock (gate)
        {
            if (Find(mark.Namespace, mark.Kind, mark.Id) is { } known)
                marks[(mark.Namespace, mark.Kind)][mark.Id] = new(known) { Count = known.Count + mark.Count };
            else
                Add(mark);
        }
    }

    public HistoryMark? Find(string space, MarkKind kind, string id)
    {
        lock (gate)
            return marks.GetValueOrDefault((space, kind))?.GetValueOrDefault(id);
    }

    /// <summary>The marks of a namespace and those of the store and the servers, or with null all marks.</summary>
    public List<HistoryMark> Of(string? space)
    {
        lock (gate)
        {
            return
            [
                .. marks.Where(list => space is null || list.Key.Space == space || list.Key.Space.Length == 0)
                    .SelectMany(list => list.Value.Values),
            ];
        }
    }

    public void RemoveBefore(long timeMs)
    {
        lock (gate)
        {
            foreach (var (key, list) in marks)
            {
                foreach (var old in list.Values.Where(mark => mark.TimeMs < timeMs).ToList())
                    list.Remove(old.Id);
                if (list.Count == 0)
                    marks.Remove(key);
            }
        }
    }
}
