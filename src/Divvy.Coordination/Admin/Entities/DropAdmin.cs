using System.Globalization;
using Divvy.Core.Keys;
using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;
using WorkAction = Divvy.Rpc.Sharding.OperatorWork.Types.Action;

namespace Divvy.Coordination.Admin;

/// <summary>Drops parked work for operators, through the shards' owners. Failures are <see cref="AdminException"/>s.
/// Thread-safe.</summary>
/// <param name="services">The server's services.</param>
/// <param name="skipsHandler">The failure handlers of the work must not run.</param>
internal sealed class DropAdmin(AdminServices services, bool skipsHandler)
{
    /// <summary>Stands between the command's number and the position in a cursor.</summary>
    private const char Separator = '.';

    public async Task<WorkDropped> DropAsync(
        string space, string type, string key, string id, CancellationToken cancellationToken)
    {
        var order = new OperatorDrop { Class = type, Key = key, Id = id, SkipsHandler = skipsHandler };
        using var call = new OwnerCall(services, space, cancellationToken);
        OperatorResponse response;
        try
        {
            response = await call.SendAsync(KeyHash.Of(key), new() { Drop = order }, isIdempotent: false)
                .ConfigureAwait(false);
        }
        catch (AdminException failure) when (IsOfOlderOwner(failure))
        {
            if (!skipsHandler)
                throw LacksHandlers(failure);
            await DeleteValuesAsync(space, order, cancellationToken).ConfigureAwait(false);
            return new(Count: 1);
        }

        if (response.Kept > 0)
            throw AdminException.Conflict($"the work stays parked. {response.WhyKept.TrimEnd('.')}");
        return response.Changed > 0
            ? CountsOf(response)
            : throw AdminException.NotFound($"{type} '{key}' has no parked message {id}");
    }

    /// <summary>Drops the matching parked work, for about two seconds.</summary>
    public async Task<WorkDropped> DropAllAsync(
        string space, WorkFilter filter, string? from, CancellationToken cancellationToken)
    {
        var action = skipsHandler ? WorkAction.Drop : WorkAction.DropWithHandler;
        var order = EntityAdmin.OrderOf(action, filter with { State = WorkGroup.Parked });
        var (command, position) = ReadCursor(from);
        order.Command = command;
        var total = new WorkDropped();
        try
        {
            var next = await new EntityAdmin(services).WalkAsync(space, order, position, Count, cancellationToken)
                .ConfigureAwait(false);
            return total with { Next = next is null ? null : $"{command:x}{Separator}{next}" };
        }
        catch (AdminException failure) when (!skipsHandler && IsOfOlderOwner(failure))
        {
            throw LacksHandlers(failure);
        }

        bool Count(OperatorResponse response)
        {
            total = total.Add(CountsOf(response));
            return true;
        }
    }

    public static WorkDropped CountsOf(OperatorResponse response) =>
        new(response.Changed, null, response.Handlers, response.Kept, response.Kept > 0 ? response.WhyKept : null);

    private static bool IsOfOlderOwner(AdminException failure) =>
        failure.Message.Contains("needs an upgrade", StringComparison.Ordinal);

    private static AdminException LacksHandlers(AdminException failure) => new(
        failure.Status,
        failure.Title,
        $"{failure.Message}. Its version cannot run the failure handlers of dropped work, so its work stays parked."
            + " Upgrade it, or drop with no-handler");

    /// <summary>The first page numbers the command by the clock, and its cursor passes that on.</summary>
    private (long Command, string? Position) ReadCursor(string? from)
    {
        if (from?.Split(Separator) is [var number, var position]
            && long.TryParse(number, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var command))
            return (command, position);
        return (services.Time.GetUtcNow().UtcTicks, from);
    }

    /// <summary>An owner of 0.4.0 cannot drop a single piece of work, but can delete its values.</summary>
    private async Task DeleteValuesAsync(string space, OperatorDrop order, CancellationToken cancellationToken)
    {
        var store = new ValueAdmin(services);
        Dictionary<string, byte[]> values = [];
        string? next = null;
        do
        {
            var page = await store.ListAsync(space, order.Key, next, ValueBatch.MaxValues, cancellationToken)
                .ConfigureAwait(false);
            foreach (var value in page.Values)
                values[value.Name] = value.Bytes;
            next = page.Next;
        }
        while (next is not null);

        foreach (var name in EntityItem.DropOrder(order.Class, order.Id, values))
            await store.DeleteAsync(space, order.Key, name, cancellationToken).ConfigureAwait(false);
    }
}
