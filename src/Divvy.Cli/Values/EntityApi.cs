using System.Globalization;
using System.Runtime.CompilerServices;
using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Monitoring;
using Divvy.StorageFormats;

namespace Divvy.Cli.Values;

/// <summary>The admin API's routes for the entities of one namespace.</summary>
internal sealed class EntityApi(AdminCall call)
{
    /// <summary>Whether a server or an owner lacks a route or an operation.</summary>
    public static bool NeedsUpgrade(CommandException failure) =>
        ValueClient.IsOfOlderServer(failure) || failure.Message.Contains("needs an upgrade", StringComparison.Ordinal);

    public Task<EntitiesView> GetStatusAsync(CancellationToken cancel) =>
        RequireRouteAsync(call.Client.GetAsync<EntitiesView>(call.Path("entities"), cancel));

    public Task<List<ExceptionView>> GetExceptionsAsync(CancellationToken cancel) =>
        RequireRouteAsync(call.Client.GetAsync<List<ExceptionView>>(call.Path("entities", "exceptions"), cancel));

    public Task<EntityView> GetEntityAsync(string type, string key, CancellationToken cancel) =>
        call.Client.GetAsync<EntityView>(call.WithQuery("entities/entity", ("class", type), ("key", key)), cancel);

    public async IAsyncEnumerable<EntityItem> ListAsync(
        WorkFilter filter, int limit, [EnumeratorCancellation] CancellationToken cancel)
    {
        var pageSize = Math.Min(limit, ValueBatch.MaxValues).ToString(CultureInfo.InvariantCulture);
        string? next = null;
        do
        {
            var path = call.WithQuery(
                "entities/work", [("state", filter.State), .. QueryOf(filter), ("limit", pageSize), ("from", next)]);
            var page = await call.Client.GetAsync<WorkPage>(path, cancel);
            foreach (var item in page.Items)
                yield return item;
            next = page.Next;
        }
        while (next is not null);
    }

    /// <summary>Retries all matching parked work, and returns how much that was.</summary>
    public async Task<long> RetryAllAsync(WorkFilter filter, CancellationToken cancel)
    {
        var count = 0L;
        string? next = null;
        do
        {
            var path = call.WithQuery("entities/parked/retry", [.. QueryOf(filter), ("from", next)]);
            var changed = await call.Client.PostAsync<WorkChanged>(path, null, cancel);
            count += changed.Count;
            next = changed.Next;
        }
        while (next is not null);
        return count;
    }

    public async Task<IReadOnlyList<WorkView>> CountPendingAsync((string, string?)[] query, CancellationToken cancel)
    {
        var total = new PendingPage([]);
        do
        {
            var path = call.WithQuery("entities/pending", [.. query, ("from", total.Next)]);
            total = total.Add(await RequireRouteAsync(call.Client.GetAsync<PendingPage>(path, cancel)));
        }
        while (total.Next is not null);
        return total.Work;
    }

    public async Task<WorkDropped> DropPendingAsync((string, string?)[] query, CancellationToken cancel)
    {
        var total = new WorkDropped();
        do
        {
            var path = call.WithQuery("entities/pending/drop", [.. query, ("from", total.Next)]);
            total = total.Add(await RequireRouteAsync(call.Client.PostAsync<WorkDropped>(path, null, cancel)));
        }
        while (total.Next is not null);
        return total;
    }

    public Task<ValuesChanged> MoveCheckpointAsync(
        string action, string source, string partition, long? offset, CancellationToken cancel)
    {
        var number = offset?.ToString(CultureInfo.InvariantCulture);
        (string, string?)[] query =
            [("source", source), ("partition", partition), ("action", action), ("offset", number)];
        return RequireRouteAsync(
            call.Client.PostAsync<ValuesChanged>(call.WithQuery("entities/checkpoint", query), null, cancel));
    }

    public Task<ValuesChanged> ChangeTimerAsync(
        string action, string type, string key, string name, CancellationToken cancel) =>
        RequireRouteAsync(call.Client.PostAsync<ValuesChanged>(
            call.WithQuery($"entities/timer/{action}", ("class", type), ("key", key), ("name", name)), null, cancel));

    private static Task<T> RequireRouteAsync<T>(Task<T> request) => ValueClient.SendAsync(request, "this command");

    public static IEnumerable<(string, string?)> QueryOf(WorkFilter filter)
    {
        (string Name, string? Value)[] all =
            [("class", filter.Class), ("method", filter.Method), ("cause", filter.Cause)];
        return all.Where(one => one.Value is not "");
    }
}
