using System.Globalization;
using Divvy.Client.Overload;
using Divvy.Core.Identity;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Divvy.Rpc.Threading;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Routing;

/// <summary>Probes the owners that leave a router's requests without a response, and those that the servers list, and
/// reports the results. While all requests get responses it sends nothing.</summary>
internal sealed class ProbeLoop(ShardRouter router, ILogger logger)
{
    /// <summary>The length of a round, and so the time a connection may take: enough to retransmit one SYN.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private const long UnansweredMs = 1_000;

    private readonly ProbeTracker tracker = new();
    private volatile ProbeTargets listed = new();
    private string? caller;
    private bool hasReported;

    public void List(ProbeTargets targets) => listed = targets;

    /// <summary>Runs beside one routing stream and reports to its server, until it is cancelled.</summary>
    public async Task RunAsync(IRpcChannel server, CancellationToken cancellationToken)
    {
        var round = PeriodicDelay.WaitAsync(Interval, router.Time, cancellationToken);
        while (true)
        {
            await round.ConfigureAwait(false);
            round = PeriodicDelay.WaitAsync(Interval, router.Time, cancellationToken);
            await ProbeAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                await ReportAsync(server, cancellationToken).ConfigureAwait(false);
            }
            catch (RpcException failure) when (failure.IsDenial)
            {
                logger.ProbesDenied(router.Namespace, failure.Message);
                return;
            }
            catch (RpcException)
            {
                // The next round reports again, and the routing stream finds another server.
            }
        }
    }

    private async Task ProbeAsync(CancellationToken cancellationToken)
    {
        var nowMs = router.Time.NowMs();
        foreach (var address in router.TakeUnanswered(UnansweredMs))
        {
            var owner = router.Table.Entries
                .FirstOrDefault(entry => entry.Address == address && entry.Owner is { Session.IsNone: false })?.Owner;
            if (owner is { } known && known.Instance != router.LocalInstance)
                tracker.Suspect(known.Session, address, nowMs);
        }
        var others = listed.Instances.Where(peer => new InstanceId(peer.Instance) != router.LocalInstance);
        if (tracker.Plan(others, nowMs) is not [_, ..] targets)
            return;
        using var late = new SafeTimeout(Interval, router.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        var probes = targets.ConvertAll(target => router.Probe(target.Address, both.Token));
        await Task.WhenAll((IEnumerable<Task>)probes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        foreach (var (target, probe) in targets.Zip(probes))
            tracker.Record(target.Session, probe.IsCompletedSuccessfully && probe.Result);
    }

    private async Task ReportAsync(IRpcChannel server, CancellationToken cancellationToken)
    {
        var results = tracker.Report(router.Time.NowMs());
        if (results.Count == 0 && !hasReported)
            return;
        hasReported = results.Count > 0;
        caller ??= router.Random.NextInt64().ToString("x16", CultureInfo.InvariantCulture);
        var report = new ProbeReport { Namespace = router.Namespace, Caller = caller, Results = { results } };
        await server.UnaryAsync(
            ShardingMethods.ReportProbes, report, new RpcCallOptions { Timeout = Interval }, cancellationToken)
            .ConfigureAwait(false);
    }
}
