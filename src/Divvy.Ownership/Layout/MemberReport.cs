namespace Divvy.Ownership.Layout;

/// <summary>The size and the disk of one member of the store.</summary>
/// <param name="Id">The member's ID, in hex.</param>
/// <param name="Bytes">What counts against the quota.</param>
/// <param name="QuotaBytes">The size at which the store rejects all writes.</param>
/// <param name="Syncs">Null: the member has no disk.</param>
internal sealed record MemberReport(string Id, long Bytes, long QuotaBytes, SyncCounts? Syncs = null)
{
    /// <summary>The size above which the member's server rejects values; null: there is no such limit.</summary>
    public long? ValueLimitBytes { get; init; }

    /// <summary>Null: it has sent no snapshot for a backup since its start.</summary>
    public long? SecondsSinceBackup { get; init; }

    /// <summary>Null for a member of the embedded store, which has the version of its server.</summary>
    public string? EtcdVersion { get; init; }
}
