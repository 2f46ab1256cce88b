using Divvy.Client.Storage;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Mirror;
using Divvy.Ownership.Databases;

namespace Divvy.Node.Life;

/// <summary>Has an operator's change of a namespace wait until the database has it. In a cluster without disks, nothing
/// else survives a crash of all nodes. Thread-safe.</summary>
/// <remarks>Only the leader saves the settings (<see cref="LeaseLoop"/>), so no older copy overwrites a newer one.
/// </remarks>
/// <param name="database">The node's database.</param>
/// <param name="service">The node's first namespace, whose lease has the settings.</param>
/// <param name="mirror">What the node's server knows.</param>
/// <param name="time">The clock.</param>
internal sealed class SavedSettings(NodeDatabase database, string service, StoreMirror mirror, TimeProvider time)
{
    private static readonly TimeSpan lookEvery = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan patience = TimeSpan.FromSeconds(8);

    /// <inheritdoc cref="AdminServices.WaitUntilSaved"/>
    public async Task WaitAsync(string name, bool grows, CancellationToken cancellationToken)
    {
        using var late = new SafeTimeout(patience, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        var isSaved = false;
        try
        {
            while (true)
            {
                var space = mirror.Current.Find(name);
                var isPending = grows && space is not null && ClusterSettings.IsGrowthPending(space);
                isSaved = await IsSavedAsync(name, space, limit.Token);
                if (isSaved && !isPending)
                    return;
                await Task.Delay(lookEvery, time, limit.Token);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // A growth that cannot begin is never saved.
            if (isSaved)
                return;
            throw new AdminException(
                503,
                "Not saved",
                $"the change of {name} is in effect, but the database does not have it yet, so a crash of all nodes"
                    + " would undo it. Check the database, and repeat the command");
        }
    }

    private async Task<bool> IsSavedAsync(string name, NamespaceSnapshot? space, CancellationToken cancellationToken)
    {
        try
        {
            var settings = await database.Table.ReadSettingsAsync(service, cancellationToken);
            if (!ClusterSettings.Has(settings, name, space))
                return false;
            // A successor would take up the pause of 'divvy database accept --pause' again.
            return space?.Config!.AwaitsResume() != false
                || !(await database.Table.ReadAsync(name, cancellationToken)).IsPaused;
        }
        catch (ShardStoreException)
        {
            return false;
        }
    }
}
