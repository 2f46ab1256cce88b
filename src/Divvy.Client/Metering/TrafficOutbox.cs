using Divvy.Client.Servers;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Metering;

/// <summary>Keeps samples until a server has taken them, because requests fail most when servers are away. It has one
/// caller, which polls it every second.</summary>
/// <param name="servers">The servers.</param>
/// <param name="server">The position of the server to use.</param>
/// <param name="isFixed">Whether to stay with that server after a failure.</param>
internal sealed class TrafficOutbox(ServerChannels servers, int server, bool isFixed)
{
    /// <summary>Beyond this, the oldest samples are dropped.</summary>
    public const int MaxPending = 300;

    /// <summary>Samples without requests are sent in batches of this size.</summary>
    public const int IdleBatch = 10;

    private const int RetrySeconds = 5;

    private static readonly RpcCallOptions Call = new() { Timeout = TimeSpan.FromSeconds(2) };

    private readonly ServerRotation rotation = new(servers, _ => TimeSpan.Zero, server);
    private readonly List<TrafficSample> pending = [];
    private (Task<TrafficReportResponse?> Response, TrafficReport Report)? sending;
    private long retryAt;
    private bool hasSent;
    private StoreReport? delivered;

    public static bool IsIdle(TrafficSample sample) => sample.Total is { Latencies.Count: 0, Unanswered: 0 };

    /// <summary>Removes what a server has taken since the last call.</summary>
    /// <returns>If that server passes nothing on, all samples that the others lack. Otherwise null.</returns>
    public TrafficSample[]? Settle()
    {
        if (sending is not ({ IsCompleted: true } response, var report))
            return null;
        sending = null;
        if (response.Result is not { } taken)
        {
            if (isFixed)
                retryAt = report.Now + RetrySeconds;
            else
                rotation.MoveOn();
            return null;
        }
        delivered = report.Store;
        TrafficSample[]? unshared = taken.IsShared || isFixed ? null : [.. pending];
        pending.RemoveAll(sample => sample.Second <= report.Samples[^1].Second);
        return unshared;
    }

    public void Add(TrafficSample sample)
    {
        pending.Add(sample);
        if (pending.Count > MaxPending)
            pending.RemoveAt(0);
    }

    /// <summary>Sends the samples if they are due. The first are due at once, to mark the start, and so is a
    /// change in the report of the store.</summary>
    public void Send(TrafficReport head, CancellationToken cancellationToken)
    {
        var isDue = !hasSent || pending.Count >= IdleBatch || !pending.TrueForAll(IsIdle)
            || !Equals(head.Store, delivered);
        if (!isDue || pending.Count == 0 || sending is not null || head.Now < retryAt)
            return;
        var report = new TrafficReport(head) { Samples = { pending } };
        (sending, hasSent) = ((TrySendAsync(report, cancellationToken), report), true);
    }

    private async Task<TrafficReportResponse?> TrySendAsync(TrafficReport report, CancellationToken cancellationToken)
    {
        try
        {
            return await rotation.Current.UnaryAsync(HistoryMethods.ReportTraffic, report, Call, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The session or the routing stream logs why a server is away.
            return null;
        }
    }
}
