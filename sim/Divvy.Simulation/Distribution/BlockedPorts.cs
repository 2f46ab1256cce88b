using Divvy.Coordination.Mirror;
using Divvy.Coordination.Safety;
using Divvy.Core.Health;
using Divvy.Core.Identity;
using Divvy.Simulation.Runs;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Distribution;

/// <summary>A firewall drops connections to application ports while every session lives. An owner that nobody reaches
/// must lose its shards, be named by the deploy check, and get shards again afterwards. No owner may be evicted because
/// a caller is cut off, and never more than half of them.</summary>
internal sealed class BlockedPorts(SimWorld world, DistributionCluster cluster, RunReport report)
{
    private const string Checker = "blocked ports";
    private const string Caller = "firewalled-caller";

    private static readonly TimeSpan look = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan noticedWithin = TimeSpan.FromSeconds(30);

    /// <summary>Covers slow moves of all shards, and the cooldown of those that have just moved.</summary>
    private static readonly TimeSpan movedWithin = TimeSpan.FromMinutes(3);

    private readonly SimRandom random = world.Fork("blocked ports");

    /// <summary>The namespace as each running server knows it.</summary>
    public static IEnumerable<NamespaceSnapshot> Views(DistributionCluster cluster) => cluster.Servers.Values
        .Where(server => server.IsUp).Select(server => server.Admin.Mirror.Current.Get(DistributionSettings.Space));

    public async Task RunAsync()
    {
        var live = cluster.Records.Instances.Select(instance => instance.Value).ToList();
        if (live.Count < 2)
            return;
        var (shard, version) = random.Pick([.. cluster.Records.Shards]);
        var owner = version.Record.Owner!.Value;
        var host = owner.Instance.Value;
        var most = live.Where(other => other != host).Take(live.Count / 2).Append(host).ToHashSet();
        cluster.Weather.Begin(isGrave: true);
        cluster.StartCaller(Caller, _ => shard);
        await (random.Below(6) switch
        {
            0 => EvictsAtMostAsync(0, "one caller reaches nobody", (from, _) => from == Caller),
            1 => EvictsAtMostAsync(0, $"one caller does not reach {host}", (from, to) => from == Caller && to == host),
            2 => EvictsAtMostAsync(0, "nobody reaches anybody", (_, _) => true),
            3 => EvictsAtMostAsync(live.Count / 2, "most instances are blocked", (_, to) => most.Contains(to)),
            _ => EvictsAsync(owner, shard, getsShardsBack: cluster.Records.Shards.Count >= 4 * live.Count),
        }).ConfigureAwait(false);
        cluster.Network.IsPortBlocked = null;
        // Requests that were sent into the firewall end by their deadline.
        await world.Delay(new Client.Http.ShardRoutingOptions().Deadline).ConfigureAwait(false);
        cluster.Weather.End(isGrave: true);
    }

    private async Task EvictsAtMostAsync(int most, string fault, Func<string, string, bool> where)
    {
        Block(fault, where);
        if (await UntilAsync(() => Evicted().Count > most, noticedWithin).ConfigureAwait(false))
            report.Violated(Checker, $"{fault}, and {string.Join(", ", Evicted())} are evicted");
    }

    private async Task EvictsAsync(SessionRef owner, ShardId shard, bool getsShardsBack)
    {
        var host = owner.Instance.Value;
        var isBothWays = random.Chance(0.5) && cluster.Records.Instances.Count() > 2;
        Block($"{host} is blocked{(isBothWays ? " both ways" : "")}", (from, to) => to == host || (isBothWays && from == host));
        if (!await UntilAsync(() => Evicted().Contains(owner), noticedWithin).ConfigureAwait(false))
        {
            // Balancing may have taken the shard away before anybody sent a request for it.
            if (cluster.Records.Shards[shard].Record.Owner == owner)
                report.Violated(Checker, $"{host} is not evicted after {noticedWithin.TotalSeconds} s");
            return;
        }

        if (!await UntilAsync(() => !Owns(owner), movedWithin).ConfigureAwait(false))
            report.Violated(Checker, $"{host} still has shards");
        if (!Views(cluster).Any(view => NamespaceFacts.Of(view, FleetHealth.AllWell).Unreachable is [var one] && one.Instance == host))
            report.Violated(Checker, $"the deploy check does not name {host} alone as unreachable");
        report.Count("unreachable owners evicted");
        cluster.Network.IsPortBlocked = null;
        if (getsShardsBack && !await UntilAsync(() => Owns(owner), movedWithin).ConfigureAwait(false))
            report.Violated(Checker, $"{host} is reachable again and gets no shards");
    }

    private void Block(string fault, Func<string, string, bool> where)
    {
        world.Trace.Add(TraceKind.Fault, "firewall", fault);
        var instances = cluster.Instances.Keys.ToHashSet();
        cluster.Network.IsPortBlocked = (from, to) => from != to && instances.Contains(to) && where(from, to);
    }

    private bool Owns(SessionRef owner) => cluster.Records.Shards.Values.Any(shard => shard.Record.Owner == owner);

    private List<SessionRef> Evicted() =>
        [.. Views(cluster).Select(view => view.Unreachable.Where(one => one.Value.IsEvicted).Select(one => one.Key)).MaxBy(Enumerable.Count) ?? []];

    private async Task<bool> UntilAsync(Func<bool> condition, TimeSpan within)
    {
        for (var end = world.Now + within; !condition(); await world.Delay(look).ConfigureAwait(false))
        {
            if (world.Now > end)
                return false;
        }

        return true;
    }
}
