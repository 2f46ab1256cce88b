using Divvy.Node.Clustering;

namespace Divvy.Node.Life;

/// <summary>The memberless nodes that this node has heard from lately. A member does not greet them in every round, so
/// its rounds stay small in a large cluster. Thread-safe.</summary>
internal sealed class MemberlessRegistry(TimeProvider time)
{
    /// <summary>Twice as long as a memberless node takes to greet all members in turn, and some more.</summary>
    private static readonly TimeSpan keepFor = TimeSpan.FromSeconds(20);

    private readonly Lock gate = new();
    private readonly SortedDictionary<string, (NodeCard Card, long At)> nodes = new(StringComparer.Ordinal);

    /// <summary>Records what is at an address now; null: nothing responds there.</summary>
    public void Note(string address, NodeCard? card)
    {
        lock (gate)
        {
            nodes.Remove(address);
            if (card is { Via: not null } or { NeverMember: true } && nodes.Count < PeerBook.MaxAddresses)
                nodes.Add(address, (card, time.GetTimestamp()));
        }
    }

    /// <summary>The addresses of the nodes whose last card matches.</summary>
    public List<string> Find(Func<NodeCard, bool> matches)
    {
        lock (gate)
        {
            foreach (var old in nodes.Where(one => time.GetElapsedTime(one.Value.At) > keepFor).ToList())
                nodes.Remove(old.Key);
            return [.. nodes.Where(one => matches(one.Value.Card)).Select(one => one.Key)];
        }
    }
}
