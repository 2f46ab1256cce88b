using Divvy.Core.Hosting;
using Divvy.Rpc.Sharding;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Hosting.Session;

/// <summary>The loads that have reported progress and still run (R30). Thread-safe.</summary>
internal sealed partial class ProgressTracker(TimeProvider time, ILogger logger)
{
    private const int MaxStatusLength = 200;

    /// <summary>A handler may report after every item; the host hears of it this often at most.</summary>
    private static readonly TimeSpan ExtendInterval = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private readonly SortedDictionary<long, Load> loads = [];

    /// <summary>Restarts the timeout of the handler call with this number.</summary>
    public Action<long>? Extend { get; set; }

    /// <summary>Raised when a load reports a status while no other has reported.</summary>
    public Action? Started { get; set; }

    public void Begin(HandlerCall call, CancellationToken cancellationToken)
    {
        if (call.Kind is not (HandlerKind.PrepareAdd or HandlerKind.Add))
            return;
        lock (gate)
            loads[call.Operation] = new Load(call.Shard.Value, time.GetTimestamp(), cancellationToken);
    }

    public void End(HandlerCall call)
    {
        lock (gate)
            loads.Remove(call.Operation);
    }

    public void Report(HandlerCall call, string? status)
    {
        bool isFirst, isLogged;
        Load? load;
        var now = time.GetTimestamp();
        lock (gate)
        {
            if (!loads.TryGetValue(call.Operation, out load))
                return;
            load.Status = status is null ? load.Status : status[..Math.Min(status.Length, MaxStatusLength)];
            if (load.ExtendedAt is { } last && time.GetElapsedTime(last, now) < ExtendInterval)
                return;
            isFirst = status is not null && !loads.Values.Any(other => other.IsProgressing);
            isLogged = time.GetElapsedTime(load.LoggedAt, now) >= LogInterval;
            (load.ExtendedAt, load.LoggedAt) = (now, isLogged ? now : load.LoggedAt);
        }

        Extend?.Invoke(call.Operation);
        if (isFirst)
            Started?.Invoke();
        if (isLogged)
            StillLoading(logger, load.Shard, (long)time.GetElapsedTime(load.StartedAt).TotalSeconds, load.Status);
    }

    public List<ShardProgress> Describe()
    {
        lock (gate)
        {
            return
            [
                .. loads.Values.Where(load => load.IsProgressing)
                    .Select(load => new ShardProgress { Shard = load.Shard, Status = load.Status }),
            ];
        }
    }

    [LoggerMessage(
        Level = LogLevel.Information, Message = "Shard {Shard} is still loading after {Seconds} s: {Status}")]
    private static partial void StillLoading(ILogger logger, string shard, long seconds, string status);

    private sealed record Load(string Shard, long StartedAt, CancellationToken Cancellation)
    {
        public string Status { get; set; } = "in progress";

        public long? ExtendedAt { get; set; }

        public long LoggedAt { get; set; } = StartedAt;

        public bool IsProgressing => ExtendedAt is not null && !Cancellation.IsCancellationRequested;
    }
}
