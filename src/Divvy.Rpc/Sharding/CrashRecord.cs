namespace Divvy.Rpc.Sharding;

internal sealed partial class CrashRecord
{
    /// <summary>The most suspects of a namespace, and the most pieces of work in a <see cref="RunList"/>.</summary>
    public const int MaxSuspects = 4096;

    /// <summary>One entry for each key and method that is in quarantine, the latest first.</summary>
    public IEnumerable<Suspect> QuarantinedAt(long nowMs) => Suspects
        .Where(suspect => suspect.QuarantinedUntilMs > nowMs && suspect.Work is not null)
        .OrderByDescending(suspect => suspect.QuarantinedMs)
        .DistinctBy(suspect => suspect.Work.Id.Group);
}
