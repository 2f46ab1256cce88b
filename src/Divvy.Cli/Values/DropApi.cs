using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;
using Divvy.StorageFormats;

namespace Divvy.Cli.Values;

/// <summary>Drops parked work through the admin API.</summary>
/// <remarks>Every request says whether handlers run. A server of 0.4.0 rejects that, instead of dropping the work
/// without them. If they are to be skipped anyway, the work's values are deleted one by one.</remarks>
internal sealed class DropApi(AdminCall call, bool skipsHandler)
{
    private const string Parameter = "no-handler";

    private (string, string?) Choice => (Parameter, skipsHandler ? "true" : "false");

    public async Task<WorkDropped> DropAsync(string type, string key, string id, CancellationToken cancel)
    {
        var path = call.WithQuery("entities/parked/drop-one", ("class", type), ("key", key), ("id", id), Choice);
        try
        {
            return await call.Client.PostAsync<WorkDropped>(path, null, cancel);
        }
        catch (CommandException failure) when (ValueClient.IsOfOlderServer(failure))
        {
            RequireSkippedHandler(failure);
            var count = await DeleteValuesAsync(type, key, [id], cancel);
            return count > 0 ? new(count) : throw EntitiesCommand.NotParked(type, key, id);
        }
    }

    public async Task<WorkDropped> DropAllAsync(WorkFilter filter, CancellationToken cancel)
    {
        var total = new WorkDropped();
        try
        {
            do
            {
                var path = call.WithQuery(
                    "entities/parked/drop", [.. EntityApi.QueryOf(filter), Choice, ("from", total.Next)]);
                total = total.Add(await call.Client.PostAsync<WorkDropped>(path, null, cancel));
            }
            while (total.Next is not null);
            return total;
        }
        catch (CommandException failure) when (LacksParameter(failure))
        {
            RequireSkippedHandler(failure);
            return total.Add(new(await DeleteAllValuesAsync(filter, cancel)));
        }
    }

    private static bool LacksParameter(CommandException failure) =>
        failure.Message.Contains($"'{Parameter}' is not a parameter", StringComparison.Ordinal);

    private void RequireSkippedHandler(CommandException failure)
    {
        if (skipsHandler)
            return;
        throw new CommandException(
            ExitCode.Failed,
            "the server needs an upgrade. Its version cannot run the failure handlers of dropped work, so the work"
                + " stays parked. Upgrade it, or add --no-handler",
            failure);
    }

    private async Task<long> DeleteAllValuesAsync(WorkFilter filter, CancellationToken cancel)
    {
        var items = await new EntityApi(call).ListAsync(filter, ValueBatch.MaxValues, cancel).ToListAsync(cancel);
        var count = 0L;
        foreach (var entity in items.GroupBy(item => (item.Type, item.Key), item => item.Id))
            count += await DeleteValuesAsync(entity.Key.Type, entity.Key.Key, entity, cancel);
        return count;
    }

    /// <summary>Returns how many of the items were parked.</summary>
    private async Task<long> DeleteValuesAsync(
        string type, string key, IEnumerable<string> ids, CancellationToken cancel)
    {
        var values = await EntitiesCommand.ReadAsync(call, key, cancel)
            .ToDictionaryAsync(value => value.Name, value => value.Bytes, cancellationToken: cancel);
        var parked = ids.Where(id => values.ContainsKey(ValueNames.Of(type, ValueKind.Parked, id))).ToList();
        foreach (var name in parked.SelectMany(id => EntityItem.DropOrder(type, id, values)))
            await new ValueClient(call).DeleteAsync(key, name, cancel);
        return parked.Count;
    }
}
