using Divvy.Client.Etcd;
using Divvy.Coordination.Mirror;
using Divvy.Coordination.Servers;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Divvy.Rpc.Threading;

namespace Divvy.Coordination.History;

/// <summary>Feeds a server's <see cref="ClusterHistory"/>, whether or not anybody looks at it.</summary>
internal sealed class HistoryRecorder
{
    private const int LooksBetweenPruning = 30;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly StoreMirror mirror;
    private readonly CoordinationOptions options;
    private readonly TimeProvider time;
    private readonly StoreWatch store;
    private readonly HistoryExchange? exchange;
    private readonly string startId;

    public HistoryRecorder(StoreMirror mirror, IEtcdClient store, CoordinationOptions options, TimeProvider time)
    {
        (this.mirror, this.options, this.time) = (mirror, options, time);
        History = new ClusterHistory(() => mirror.Current, options.SessionTtl, time);
        startId = $"{options.ServerId}/{History.NowMs:x}";
        this.store = new StoreWatch(History, store, options, time);
        exchange = options.Peers is { } peers ? new HistoryExchange(History, peers, time) : null;
    }

    public ClusterHistory History { get; }

    public ValueTask<TrafficReportResponse> ReportAsync(TrafficReport report, RpcServerContext context)
    {
        if (mirror.Current.Find(report.Namespace) is null)
            throw new RpcException(RpcStatusCode.NotFound, "this server knows no such namespace");
        if (TrafficReports.FindFault(report) is { } fault)
            throw new RpcException(RpcStatusCode.InvalidArgument, $"the report is not valid: {fault}");
        History.Receive(report);
        return new(new TrafficReportResponse { IsShared = exchange is not null });
    }

    /// <summary>Watches the store and drops what is old, until it is cancelled.</summary>
    public async Task WatchAsync(CancellationToken cancellationToken)
    {
        await InUseAsync(cancellationToken).ConfigureAwait(false);
        var entities = new EntityWatch(History);
        for (var looks = 1L; ; looks++)
        {
            await store.LookAsync(cancellationToken).ConfigureAwait(false);
            entities.Look(mirror.Current);
            if (looks % LooksBetweenPruning == 0)
                History.Prune();
            await PeriodicDelay.WaitAsync(Interval, time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Exchanges the history with the other servers, until it is cancelled.</summary>
    public async Task ShareAsync(CancellationToken cancellationToken)
    {
        await InUseAsync(cancellationToken).ConfigureAwait(false);
        History.Mark("", MarkKind.ServerStarted, startId, options.ServerId, ServerVersion.Current, share: true);
        await (exchange?.RunAsync(cancellationToken) ?? Task.Delay(Timeout.InfiniteTimeSpan, time, cancellationToken))
            .ConfigureAwait(false);
    }

    /// <summary>Tells the other servers that this one stops on purpose, so that its absence is no incident.</summary>
    public Task SignOffAsync()
    {
        if (exchange is null || History.Marks.Find("", MarkKind.ServerStarted, startId) is null)
            return Task.CompletedTask;
        History.Mark("", MarkKind.ServerStopped, startId, options.ServerId, options.Peers!.Name, share: true);
        return exchange.FlushAsync();
    }

    /// <summary>A store that only serves etcd's clients keeps no history.</summary>
    private Task InUseAsync(CancellationToken cancellationToken) =>
        mirror.WaitUntilAsync(snapshot => snapshot.Names.Any(), cancellationToken);
}
