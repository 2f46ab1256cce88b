using Divvy.Node.Clustering;
using Divvy.Rpc;
using Google.Protobuf.WellKnownTypes;

namespace Divvy.Node.Life;

/// <summary>Connects a node that has no server to the server of a member, and replaces that member when needed.
/// </summary>
/// <remarks>Any server can carry any session, so a change of member only breaks the streams, which the host and the
/// router open again. It must happen well within a session TTL, so the link greets its member several times a second.
/// It looks for another when that one is silent, stops, or has lost the leader, but keeps it until there is a better
/// one: during an election, all are alike. No ownership rule depends on the link. One caller starts and stops it.
/// </remarks>
internal sealed class MemberLink(NodeConfig config, NodeIdentity identity, OwnChannel channel, INodeWorld world)
{
    /// <summary>How many other members are greeted at once. The first that serves is taken.</summary>
    private const int Probes = 4;

    private static readonly TimeSpan checkEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan retryAfter = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan answerWithin = TimeSpan.FromMilliseconds(750);
    private static readonly RpcCallOptions attempt = new() { Timeout = TimeSpan.FromSeconds(3) };

    private readonly TaskCompletionSource ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile string[] addresses = [];
    private volatile NodeAnswer? current;
    private volatile CancellationTokenSource? stopping;
    private Task[] running = [];
    private int turn;

    /// <summary>Completes when a member has first confirmed all namespaces of this node.</summary>
    public Task Ready => ready.Task;

    public bool IsStarted => stopping is not null;

    /// <summary>The members to choose from.</summary>
    public IReadOnlyList<string> Addresses => addresses;

    /// <summary>The last response of the member in use; null: there is none that responds.</summary>
    public NodeAnswer? Current => current;

    /// <summary>Names members to choose from, and starts the link unless it runs.</summary>
    public void Use(IEnumerable<string> members)
    {
        addresses = [.. members.Distinct()];
        if (stopping is not null)
            return;
        stopping = new CancellationTokenSource();
        turn = world.Random.Next(PeerBook.MaxAddresses);
        running = [FollowAsync(stopping.Token), EnsureNamespacesAsync(stopping.Token)];
    }

    /// <summary>Rethrows an unexpected failure of the link, so that the node stops instead of hanging.</summary>
    public Task CheckAsync() => Task.WhenAll(running.Where(task => task.IsFaulted || task.IsCanceled));

    public async Task StopAsync()
    {
        using var source = stopping;
        if (source is null)
            return;
        await source.CancelSafelyAsync();
        await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Show(null);
        await channel.UseAsync(null);
        (stopping, running) = (null, []);
    }

    /// <summary>A member that stops is still better than none: this node may have to take its place.</summary>
    private static int RankOf(NodeAnswer? answer) => answer?.Card switch
    {
        { Serves: true, Stops: false } => 2,
        { Serves: true } => 1,
        _ => 0,
    };

    private async Task FollowAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            if (current is { } last)
                Show(await GreetAsync(last.Card.Address, cancellationToken));
            if (current is not { Card: { Serves: true, Stops: false } }
                && await FindBetterAsync(cancellationToken) is { } better)
            {
                world.Logger.UsesMember(config.Name, better.Card.Name, better.Card.Address);
                await channel.UseAsync(world.Connect(better.Card.Address));
                Show(better);
            }

            await Task.Delay(current is null ? retryAfter : checkEvery, world.Time, cancellationToken);
        }
    }

    private void Show(NodeAnswer? answer)
    {
        current = answer;
        identity.ShowVia(answer?.Card.Address);
        if (answer is { Card.Serves: true })
            addresses = [.. answer.Members.Select(member => member.Address)];
    }

    private async Task<NodeAnswer?> FindBetterAsync(CancellationToken cancellationToken)
    {
        string[] others = [.. addresses.Where(address => address != current?.Card.Address)];
        var probes = Enumerable.Range(0, Math.Min(Probes, others.Length))
            .Select(_ => GreetAsync(others[(uint)turn++ % others.Length], cancellationToken)).ToList();
        while (probes.Count > 0)
        {
            var done = await Task.WhenAny(probes);
            probes.Remove(done);
            if (await done is var answer && RankOf(answer) > RankOf(current))
                return answer;
        }

        return null;
    }

    /// <summary>Null: no member of this cluster responds there.</summary>
    private async Task<NodeAnswer?> GreetAsync(string address, CancellationToken cancellationToken)
    {
        using var late = new SafeTimeout(answerWithin, world.Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        try
        {
            var answer = await world.GreetAsync(address, identity.Card, limit.Token);
            return answer?.Card.Record is { Member: not 0 } record && record.Cluster == identity.Record.Cluster
                ? answer
                : null;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    private async Task EnsureNamespacesAsync(CancellationToken cancellationToken)
    {
        foreach (var (name, wanted) in config.Namespaces)
        {
            while (!await TryEnsureAsync(NodeServices.RequestFor(name, wanted), cancellationToken))
                await Task.Delay(retryAfter, world.Time, cancellationToken);
        }

        ready.TrySetResult();
        await world.WaitForAdmissionAsync(cancellationToken);
        world.Logger.ReadyWithoutMember(config.Name, config.Address, identity.Record.Cluster);
    }

    private async Task<bool> TryEnsureAsync(BytesValue request, CancellationToken cancellationToken)
    {
        try
        {
            await channel.UnaryAsync(NodeServices.EnsureNamespace, request, attempt, cancellationToken);
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }
}
