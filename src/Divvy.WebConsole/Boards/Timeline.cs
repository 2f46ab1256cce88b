using System.Text.Json;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Mirror;

namespace Divvy.WebConsole.Boards;

/// <summary>A namespace's events as people read them. Pure.</summary>
internal static class Timeline
{
    private const int MaxLanes = 16;

    /// <summary>The newest first.</summary>
    public static IReadOnlyList<EventView> Of(NamespaceSnapshot space, int most) => Tell(
        space.Events.Values.OrderByDescending(batch => batch.Revision.Value).Take(most)
            .SelectMany(batch => EventAdmin.View(batch).Reverse()).Take(most));

    /// <summary>Only the first step of a move knows why and whither, so its last step is told: a flip becomes a
    /// <c>move</c>. A first step without a last is <c>moving</c>. Instances' ids stand for their sessions.</summary>
    public static IReadOnlyList<EventView> Tell(IEnumerable<EventView> newestFirst)
    {
        var (told, ends) = (new List<EventView>(), new Dictionary<string, int>());
        foreach (var raw in newestFirst)
        {
            var kind = raw.Kind switch
            {
                "flip" => "move",
                "prepare" when !ends.ContainsKey(raw.Shard) => "moving",
                var other => other,
            };
            var step = raw with { Kind = kind, From = raw.From?.Split('/')[0], To = raw.To?.Split('/')[0] };
            if (kind == "prepare" && ends[step.Shard] is var at && told[at] is { Kind: "move" or "cancel" } end)
                told[at] = end.Kind == "move" ? end with { Reason = step.Reason } : end with { To = step.To };
            if (kind is not ("yield" or "annotate"))
                ends[step.Shard] = told.Count;
            told.Add(step);
        }
        return told;
    }

    /// <summary>A lane for each of the instances that take part most, and one for all others.</summary>
    public static string LanesOf(IReadOnlyList<EventView> steps, EventView? chosen, Func<string, int> colourOf)
    {
        var all = steps.SelectMany(step => new[] { step.From, step.To }).OfType<string>().CountBy(id => id).ToList();
        var lanes = all.OrderByDescending(one => one.Value).Take(MaxLanes).Select(one => one.Key)
            .Order(StringComparer.Ordinal).ToList();
        var marks = steps
            .Select(step => new[]
            {
                step.Time.ToUnixTimeMilliseconds(), LaneOf(step.From), LaneOf(step.To), ColourOf(step), step.Sequence,
            })
            .DistinctBy(mark => (mark[0], mark[1], mark[2], mark[3])).ToArray();
        int[] colours = [.. lanes.Select(colourOf)];
        if (all.Count > MaxLanes)
            lanes.Add($"{all.Count - MaxLanes} more");
        return JsonSerializer.Serialize(
            new LaneData([.. lanes], marks, chosen?.Time.ToUnixTimeMilliseconds(), colours),
            CanvasJson.Default.LaneData);

        int LaneOf(string? id) => id is null ? -1 : lanes.IndexOf(id) is >= 0 and var lane ? lane : MaxLanes;
    }

    private static int ColourOf(EventView step) => step.Kind switch
    {
        "prepare" or "yield" or "move" or "moving" => 0,
        "takeover" => 1,
        "cancel" or "fail" => 3,
        _ => 2,
    };
}
