using Divvy.Rpc;

namespace Divvy.Client.Storage.Leases;

/// <summary>What nodes without disks keep in a database (D5 in docs/design/database.md). Each method makes one attempt.
/// Implementations are thread-safe.</summary>
internal interface INodeTable : ILeaseTable
{
    /// <summary>Lists a node for the next <see cref="LeaseRow.Ttl"/>.</summary>
    /// <returns>The addresses that are listed under the same cluster name, and the nodes' shared secret.</returns>
    Task<(string[] Addresses, string Secret)> RegisterAsync(
        string space, string name, string address, CancellationToken cancellationToken);

    /// <summary>Empty: no cluster has saved any.</summary>
    Task<byte[]> ReadSettingsAsync(string space, CancellationToken cancellationToken);

    /// <summary>Does nothing if the cluster does not hold the lease.</summary>
    Task SaveSettingsAsync(string space, string cluster, byte[] settings, CancellationToken cancellationToken);

    /// <summary>Where the cluster of a namespace leaves what crashes have shown.</summary>
    ICrashBackup CrashBackupOf(string space);

    /// <summary>Ends the leases of a cluster that has stopped, so that its successor need not wait.</summary>
    Task ReleaseAsync(string cluster, CancellationToken cancellationToken);
}
