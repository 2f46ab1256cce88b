using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.Monitoring;

/// <summary>A method of an entity or of an effect in the last 10 seconds.</summary>
/// <param name="Class">Its class.</param>
/// <param name="Method">Its name.</param>
/// <param name="Runs">How many turns or attempts have ended.</param>
/// <param name="Errors">How many of them have failed, except with a declared exception or a denial.</param>
/// <param name="P50Ms">The median duration, without the commit. Null: none has ended.</param>
/// <param name="P99Ms">The 99th percentile.</param>
/// <param name="Running">The attempts of an effect that are in flight now.</param>
internal sealed record MethodView(
    string Class, string Method, long Runs, long Errors, double? P50Ms, double? P99Ms, long Running)
{
    /// <summary>The period of the counts, also of those of commits.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(RecentCalls.Seconds);
}
