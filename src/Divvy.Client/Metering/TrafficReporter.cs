using System.Reflection;
using Divvy.Client.Servers;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Metering;

/// <summary>Samples a <see cref="TrafficMeter"/> every second, and sends the samples to the servers.</summary>
/// <remarks>Requests fail most when servers are away, so samples are kept until a server has taken them. Servers on
/// the embedded store share what they receive. Servers on an external etcd cannot, and get a copy each.</remarks>
internal sealed class TrafficReporter(string space, string instance, ServerChannels servers, TimeProvider time)
{
    /// <summary>Beyond this, the oldest samples are dropped.</summary>
    public const int MaxPending = 300;

    /// <summary>Samples without requests are sent in batches of this size.</summary>
    public const int IdleBatch = 10;

    /// <summary>A process that was paused for longer leaves a gap.</summary>
    private const int MaxSampleSeconds = 5;

    private const int MaxCopies = 4;

    private static readonly RpcCallOptions Call = new() { Timeout = TimeSpan.FromSeconds(2) };

    private readonly TaskCompletionSource wanted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock gate = new();
    private readonly List<TrafficSample> pending = [];
    private readonly Task?[] copies = new Task?[servers.Count];
    private readonly ulong id = (ulong)Random.Shared.NextInt64(1, long.MaxValue);
    private ServerRotation? rotation;
    private long startedAt;

    public TrafficMeter Meter { get; } = new();

    private long Now => (long)time.GetElapsedTime(startedAt).TotalSeconds;

    /// <summary>A server has said that it keeps a history. Until then, nothing is sent.</summary>
    public void Enable() => wanted.TrySetResult();

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAll(wanted.Task, Meter.Used).WaitAsync(cancellationToken).ConfigureAwait(false);
        rotation = new ServerRotation(servers, _ => TimeSpan.Zero, (int)(id % (ulong)servers.Count));
        startedAt = time.GetTimestamp();
        var (sampled, sending) = (0L, Task.CompletedTask);
        while (true)
        {
            var waitMs = Math.Ceiling((1_000 * (sampled + 1)) - time.GetElapsedTime(startedAt).TotalMilliseconds);
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Max(1, waitMs)), time, cancellationToken)
                .ConfigureAwait(false);
            if (Now is var now && now == sampled)
                continue;
            var isDue = Keep(Meter.Take(now - 1, (int)Math.Min(MaxSampleSeconds, now - sampled)));
            if ((isDue || sampled == 0) && sending.IsCompleted)
                sending = SendAsync(cancellationToken);
            sampled = now;
        }
    }

    private static bool IsIdle(TrafficSample sample) => sample.Total is { Latencies.Count: 0, Unanswered: 0 };

    /// <summary>True: the pending samples should be sent.</summary>
    private bool Keep(TrafficSample sample)
    {
        lock (gate)
        {
            if (Meter.IsContinuous || !IsIdle(sample))
                pending.Add(sample);
            if (pending.Count > MaxPending)
                pending.RemoveAt(0);
            return pending.Count >= IdleBatch || !pending.TrueForAll(IsIdle);
        }
    }

    private async Task SendAsync(CancellationToken cancellationToken)
    {
        var report = new TrafficReport { Namespace = space, Reporter = id, Instance = instance, Now = Now };
        report.Version = instance.Length == 0 ? "" : Application.Version;
        lock (gate)
            report.Samples.AddRange(pending);
        var server = rotation!.Position;
        if (await TrySendAsync(server, report, cancellationToken).ConfigureAwait(false) is not { } response)
        {
            rotation.MoveOn();
            return;
        }
        lock (gate)
            pending.RemoveAll(sample => report.Samples is [.., var last] && sample.Second <= last.Second);
        for (var other = 0; !response.IsShared && other < Math.Min(servers.Count, MaxCopies + 1); other++)
        {
            if (other != server && copies[other]?.IsCompleted != false)
                copies[other] = TrySendAsync(other, report, cancellationToken);
        }
    }

    private async Task<TrafficReportResponse?> TrySendAsync(
        int server, TrafficReport report, CancellationToken cancellationToken)
    {
        try
        {
            return await servers[server].UnaryAsync(HistoryMethods.ReportTraffic, report, Call, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The session or the routing stream logs why a server is away.
            return null;
        }
    }

    private static class Application
    {
        public static readonly string Version = Assembly.GetEntryAssembly()
            ?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "";
    }
}
