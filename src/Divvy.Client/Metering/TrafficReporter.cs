using System.Reflection;
using Divvy.Client.Servers;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Metering;

/// <summary>Samples a <see cref="TrafficMeter"/> every second, and sends the samples to the servers.</summary>
/// <remarks>Servers on the embedded store share what they receive, so any one of them is enough. Servers on an external
/// etcd cannot, and get a copy each.</remarks>
internal sealed class TrafficReporter(string space, string instance, ServerChannels servers, TimeProvider time)
{
    /// <summary>A process that was paused for longer leaves a gap.</summary>
    private const int MaxSampleSeconds = 5;

    private const int MaxCopies = 5;
    private const int MaxVersionLength = 200;

    private readonly TaskCompletionSource wanted = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TrafficMeter Meter { get; } = new();

    /// <summary>Called once a second; null: the reporter has no store.</summary>
    public Func<StoreReport>? TakeStoreReport { get; init; }

    /// <summary>A server has said that it keeps a history. Until then, nothing is sent.</summary>
    public void Enable() => wanted.TrySetResult();

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAll(wanted.Task, Meter.Used).WaitAsync(cancellationToken).ConfigureAwait(false);
        // Seconds begin with those of the wall clock, so a server wakes once for the reports of all instances.
        var startedAt = time.GetTimestamp() - (time.GetUtcNow().Millisecond * time.TimestampFrequency / 1_000);
        var head = new TrafficReport
        {
            Namespace = space,
            Reporter = (ulong)Random.Shared.NextInt64(1, long.MaxValue),
            Instance = instance,
            Version = instance.Length == 0 ? "" : ReadVersion(),
        };
        TrafficOutbox[] outboxes = [new(servers, Random.Shared.Next(servers.Count), isFixed: false)];
        while (true)
        {
            var waitMs = Math.Ceiling((1_000 * (head.Now + 1)) - time.GetElapsedTime(startedAt).TotalMilliseconds);
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Max(1, waitMs)), time, cancellationToken)
                .ConfigureAwait(false);
            var now = (long)time.GetElapsedTime(startedAt).TotalSeconds;
            if (now == head.Now)
                continue;
            var sample = Meter.Take(now - 1, (int)Math.Min(MaxSampleSeconds, now - head.Now));
            head.Now = now;
            head.Store = TakeStoreReport?.Invoke();
            outboxes = Settle(outboxes);
            foreach (var outbox in outboxes)
            {
                if (Meter.IsContinuous || !TrafficOutbox.IsIdle(sample))
                    outbox.Add(sample);
                outbox.Send(head, cancellationToken);
            }
        }
    }

    private static string ReadVersion()
    {
        var version = Assembly.GetEntryAssembly()
            ?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "";
        return version[..Math.Min(version.Length, MaxVersionLength)];
    }

    /// <summary>Returns the outboxes to use from now on.</summary>
    private TrafficOutbox[] Settle(TrafficOutbox[] outboxes)
    {
        foreach (var outbox in outboxes)
        {
            if (outbox.Settle() is { } unshared)
                return [.. Enumerable.Range(0, Math.Min(servers.Count, MaxCopies)).Select(one => Copy(one, unshared))];
        }
        return outboxes;
    }

    private TrafficOutbox Copy(int server, TrafficSample[] samples)
    {
        var outbox = new TrafficOutbox(servers, server, isFixed: true);
        Array.ForEach(samples, outbox.Add);
        return outbox;
    }
}
