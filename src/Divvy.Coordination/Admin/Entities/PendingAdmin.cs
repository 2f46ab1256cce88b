using Divvy.Coordination.Monitoring;
using Divvy.Core.Keys;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;

namespace Divvy.Coordination.Admin;

/// <summary>Counts and drops pending work for operators, through the shards' owners. Each method works for about two
/// seconds. Failures are <see cref="AdminException"/>s. Thread-safe.</summary>
internal sealed class PendingAdmin(AdminServices services)
{
    public async Task<PendingPage> CountAsync(
        string space, OperatorPending order, string? from, CancellationToken cancellationToken)
    {
        if (order.Kind is not ("" or WorkGroup.Message or WorkGroup.Effect or WorkGroup.Timer or WorkGroup.Handler))
            throw AdminException.BadRequest($"kind '{order.Kind}' is not message, effect, timer or handler");
        var total = new PendingPage([]);
        var next = await WalkAsync(space, order, from, Count, cancellationToken).ConfigureAwait(false);
        return total with { Next = next };

        bool Count(OperatorResponse response)
        {
            total = total.Add(new([.. MonitoringReader.WorkOf(response.Pending)]));
            return true;
        }
    }

    public async Task<WorkDropped> DropAsync(
        string space, OperatorPending order, string? from, CancellationToken cancellationToken)
    {
        if (order.Kind is not (WorkGroup.Message or WorkGroup.Effect or WorkGroup.Timer) || order.Class is "")
            throw AdminException.BadRequest("the query needs class=, and kind= with message, effect or timer");
        order.Drops = true;
        var total = new WorkDropped();
        var next = await WalkAsync(space, order, from, Count, cancellationToken).ConfigureAwait(false);
        return total with { Next = next };

        bool Count(OperatorResponse response)
        {
            if (response.NeedsPause)
            {
                throw AdminException.Conflict(
                    $"the work of {space} is running, and only paused work can be dropped. Run 'divvy ns pause {space}'"
                        + " first");
            }

            total = total.Add(DropAdmin.CountsOf(response));
            return true;
        }
    }

    private Task<string?> WalkAsync(
        string space, OperatorPending order, string? from, Func<OperatorResponse, bool> take, CancellationToken cancel)
    {
        if (string.IsNullOrEmpty(from) && order.Key is not "")
            from = ValueCursor.Encode(OperatorProtocol.CursorAt(KeyHash.Of(order.Key)));
        return new EntityAdmin(services)
            .WalkAsync(space, cursor => new() { Pending = new(order) { From = cursor } }, from, take, cancel);
    }
}
