namespace Divvy.Coordination.Doctor;

/// <summary>What an external etcd reports about its history. It does not report whether it compacts by itself.
/// </summary>
/// <param name="CompactRevision">The revision of its last compaction; 0: there has been none.</param>
/// <param name="UsedBytes">The part of its database that is in use. A compaction lowers it.</param>
/// <param name="QuotaBytes">The size at which it rejects writes. It has no quota if this is negative.</param>
internal sealed record EtcdHistory(long CompactRevision, long UsedBytes, long QuotaBytes)
{
    /// <summary>The smallest <see cref="UsedBytes"/> that a server has seen since the last compaction.</summary>
    public long BaselineBytes { get; init; }

    public long UncompactedBytes => UsedBytes - BaselineBytes;
}
