using Divvy.Node.Clustering;

namespace Divvy.Node.Life;

/// <summary>Greets other nodes, round by round: all that nodes say to each other beside Raft. A greeting that comes
/// only gets its sender greeted back; what counts is answers, which show that the way works. One round at a
/// time.</summary>
internal sealed class Greeter(NodeIdentity identity, INodeWorld world)
{
    private static readonly TimeSpan answerWithin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan greetBackFor = TimeSpan.FromSeconds(5);

    private readonly Lock gate = new();
    private readonly SortedDictionary<string, long> callers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, NodeCard> stopping = [];
    private readonly HashSet<string> reported = [];
    private volatile bool hasNews;

    public MemberlessRegistry Memberless { get; } = new(world.Time);

    /// <summary>Since the last round began, a node has greeted that is not settled.</summary>
    public bool HasNews => hasNews;

    /// <summary>The nodes of other clusters that have responded in the last round, except for mere neighbors.</summary>
    public IReadOnlyList<(string Asked, NodeCard Card)> Foreigners { get; private set; } = [];

    /// <summary>Notes who has greeted. A node that already uses a member is not greeted back. Thread-safe.</summary>
    public void Note(NodeCard caller)
    {
        if (!IsKin(caller) || caller.Address == identity.Card.Address)
            return;
        if (!caller.IsSettled)
            hasNews = true;
        Memberless.Note(caller.Address, caller);
        lock (gate)
        {
            if (caller.Stops && stopping.Count < PeerBook.MaxAddresses)
                stopping[caller.Address] = caller;
            if (caller.Via is not null)
                callers.Remove(caller.Address);
            else if (callers.Count < PeerBook.MaxAddresses)
                callers[caller.Address] = world.Time.GetTimestamp();
        }
    }

    /// <summary>Whether the process that has shown this card has since greeted as stopping. Thread-safe.</summary>
    public bool HasAnnouncedStop(NodeCard card)
    {
        lock (gate)
            return stopping.GetValueOrDefault(card.Address)?.BootMs == card.BootMs;
    }

    /// <summary>The answers of nodes that are, or may come to be, in this one's cluster.</summary>
    public Task<List<(string Asked, NodeAnswer Answer)>> GreetAsync(
        IEnumerable<string> addresses, CancellationToken cancellationToken) =>
        GreetOnlyAsync([.. addresses.Union(Callers())], cancellationToken);

    /// <summary>The same, without greeting anyone back.</summary>
    public async Task<List<(string Asked, NodeAnswer Answer)>> GreetOnlyAsync(
        IReadOnlyList<string> asked, CancellationToken cancellationToken)
    {
        hasNews = false;
        using var late = new SafeTimeout(answerWithin, world.Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        var answers = await Task.WhenAll(asked.Select(address => GreetAsync(address, limit.Token)));
        cancellationToken.ThrowIfCancellationRequested();
        List<(string, NodeAnswer)> kin = [];
        List<(string, NodeCard)> foreigners = [];
        foreach (var (address, answer) in asked.Zip(answers))
        {
            Memberless.Note(address, answer is not null && IsKin(answer.Card) ? answer.Card : null);
            if (answer is not null && IsKin(answer.Card))
                kin.Add((address, answer));
            else if (answer is not null && !IsNeighbor(answer.Card))
                foreigners.Add((address, answer.Card));
        }

        foreach (var (address, card) in foreigners)
        {
            if (reported.Count < PeerBook.MaxAddresses && reported.Add(address))
                world.Logger.Foreign(address, card.Record.Service, card.Record.Cluster);
        }

        Foreigners = foreigners;
        return kin;
    }

    private async Task<NodeAnswer?> GreetAsync(string address, CancellationToken cancellationToken)
    {
        var own = identity.Card;
        try
        {
            return address == own.Address
                ? new NodeAnswer(own, [], false)
                : await world.GreetAsync(address, own, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    private bool IsKin(NodeCard card)
    {
        var (own, other) = (identity.Record, card.Record);
        return own.Service == other.Service && own.Lease == other.Lease
            && (own.Cluster == 0 || other.Cluster == 0
                ? card.Home is null || !IsNeighbor(card)
                : own.Cluster == other.Cluster);
    }

    /// <summary>With default settings, any other service or directory may have taken a port. That is no mistake, and
    /// neither is a node without a disk that has not joined the current cluster yet.</summary>
    private bool IsNeighbor(NodeCard card) =>
        identity.Card.Home is { } home ? card.Home != home : identity.Record.Lease != card.Record.Lease;

    private List<string> Callers()
    {
        lock (gate)
        {
            foreach (var old in callers.Where(one => world.Time.GetElapsedTime(one.Value) > greetBackFor).ToList())
                callers.Remove(old.Key);
            return [.. callers.Keys];
        }
    }
}
