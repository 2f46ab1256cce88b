using Divvy.Rpc;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Divvy.Client.Hosting;

/// <summary>Remembers whether something asks an instance if it is ready. Thread-safe.</summary>
internal sealed class ProbeLog(TimeProvider time)
{
    private const long Never = long.MinValue;

    private static readonly TimeSpan memory = TimeSpan.FromMinutes(2);

    private long strictAt = Never;
    private long lenientAt = Never;

    /// <summary>One of <see cref="Omissions"/>; null: a probe that can fail has asked lately.</summary>
    public string? Omission => IsRecent(ref strictAt) ? null
        : IsRecent(ref lenientAt) ? Omissions.LenientProbe
        : Omissions.NoProbe;

    /// <param name="failureStatus">What the health check reports if the instance serves nothing.</param>
    public void Note(HealthStatus failureStatus) =>
        Volatile.Write(ref failureStatus == HealthStatus.Unhealthy ? ref strictAt : ref lenientAt, time.GetTimestamp());

    private bool IsRecent(ref long timestamp) =>
        Volatile.Read(ref timestamp) is not Never and var at && time.GetElapsedTime(at) < memory;
}
