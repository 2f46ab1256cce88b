using Divvy.Programs.Language;

namespace Divvy.Programs.Model;

/// <summary>The dictionary and the list of one entity, as docs/guides/collections.md describes them.</summary>
internal sealed class ItemsModel
{
    private readonly SortedDictionary<string, long> map = new(StringComparer.Ordinal);
    private readonly Queue<(long Position, long Run)> queue = [];
    private long nextPosition;

    public int Count => map.Count + queue.Count;

    /// <summary>Returns what the instruction must return; null: nothing.</summary>
    public string? Execute(Instruction one, long run)
    {
        switch (one.Op)
        {
            case Op.Put:
                map[one.Name] = run;
                return null;
            case Op.Remove:
                return $"{map.Remove(one.Name)}";
            case Op.Append:
                queue.Enqueue((nextPosition, run));
                return $"{nextPosition++}";
            case Op.Take:
                return queue.TryDequeue(out var first) ? $"{first.Position}" : "";
            case Op.Empty:
                map.Clear();
                queue.Clear();
                return null;
            default:
                return ToString();
        }
    }

    public override string ToString() => $"{Count} items"
        + string.Concat(map.Select(item => $" {item.Key}=#{item.Value}"))
        + string.Concat(queue.Reverse().Select(item => $" {item.Position}=#{item.Run}"));
}
