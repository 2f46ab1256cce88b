using Divvy.Access.Roles;
using Divvy.Coordination.Monitoring;
using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using static Divvy.Coordination.Admin.RequestReader;

namespace Divvy.Coordination.Admin;

/// <summary>The routes for a namespace's entities and their store. Keys and filters are in the query, which the audit
/// log records.</summary>
internal sealed class EntityEndpoints(AdminServices services)
{
    private const string Tag = "entities";
    private const int DefaultLimit = 100;
    private const string NoHandler = "no-handler";

    private static readonly string[] FilterParameters = ["class", "method", "cause", "until", "from"];
    private static readonly string[] PendingParameters = ["kind", "class", "method", "key", "until", "from"];

    private readonly EntityAdmin entities = new(services);
    private readonly PendingAdmin pending = new(services);

    public void Map(RouteGroupBuilder group)
    {
        group.MapGet("/storage", (string ns) => Results.Json(Monitor(ns).ReadStorage(), EntityJson.Default.StorageView))
            .Describe<StorageView>(AccessRule.View, Tag, "Gets commits, cache hits and the state of the database.");
        group.MapGet("/entities", (string ns) =>
                Results.Json(Monitor(ns).ReadEntities(), EntityJson.Default.EntitiesView))
            .Describe<EntitiesView>(AccessRule.View, Tag, "Gets the counts of unfinished work, and rates by method.");
        group.MapGet("/entities/exceptions", (string ns) =>
                Results.Json(Monitor(ns).ReadExceptions(), EntityJson.Default.IReadOnlyListExceptionView))
            .Describe<IReadOnlyList<ExceptionView>>(AdminRules.ListExceptions, Tag, "Lists the recent exceptions.");
        group.MapGet("/entities/entity", ShowAsync)
            .Describe<EntityView>(AdminRules.ShowEntity, Tag, "Gets the state and the work of one entity.");
        group.MapGet("/entities/work", ListAsync)
            .Describe<WorkPage>(AdminRules.ListWork, Tag, "Lists parked work, or that of another state=.");
        group.MapPost("/entities/checkpoint", MoveCheckpointAsync).Describe<ValuesChanged>(
            AdminRules.MoveCheckpoint, Tag, "Moves a partition's checkpoint, with action=rewind, skip or replay.");
        group.MapPost("/entities/parked/retry", RetryAllAsync).Describe<WorkChanged>(
            AdminRules.RetryWork, Tag,
            "Runs the matching parked work once more, up to the Unix time until= in ms. Continue with from=next.");
        group.MapPost("/entities/parked/drop", DropAllAsync).Describe<WorkDropped>(
            AdminRules.DropWork, Tag,
            "Drops the matching parked work, up to the Unix time until= in ms, and runs its failure handlers unless"
                + " no-handler=true. Continue with from=next.");
        group.MapPost("/entities/parked/drop-one", DropAsync).Describe<WorkDropped>(
            AdminRules.DropOne, Tag, "Drops one parked item, and runs its failure handler unless no-handler=true.");
        group.MapGet("/entities/pending", CountPendingAsync).Describe<PendingPage>(
            AdminRules.CountPending, Tag,
            "Counts the stored messages, effects and timers that are not parked, up to the Unix time until= in ms."
                + " Continue with from=next.");
        group.MapPost("/entities/pending/drop", DropPendingAsync).Describe<WorkDropped>(
            AdminRules.DropPending, Tag,
            "Drops the pending work of a kind and a class in a paused namespace, and runs its failure handlers unless"
                + " no-handler=true. Continue with from=next.");
        MapTimer(group, "fire", AdminRules.FireTimer, "Fires a timer now.");
        MapTimer(group, "cancel", AdminRules.CancelTimer, "Cancels a timer.");
    }

    private static string Required(string? value, string name) =>
        value ?? throw AdminException.BadRequest($"the query needs {name}=");

    /// <summary>A misspelled filter would match everything.</summary>
    private static void CheckParameters(HttpRequest request, string[] known)
    {
        if (request.Query.Keys.Except(known, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } name)
            throw AdminException.BadRequest($"'{name}' is not a parameter: use {string.Join(", ", known)}");
    }

    private static WorkFilter FilterOf(HttpRequest request, string? type, string? method, string? cause, string? until)
    {
        if (request.Query.FirstOrDefault(one => one is { Key: not "from", Value: [""] }).Key is { } empty)
            throw AdminException.BadRequest($"{empty}= is empty: leave it out to match everything");
        return new(WorkGroup.Parked, type ?? "", method ?? "", cause ?? "", Number(until, "until") ?? 0);
    }

    private static OperatorPending PendingOf(WorkFilter filter, string? kind, string? key, string? until)
    {
        // 0 would match everything.
        if (until is not null && filter.UntilMs <= 0)
            throw AdminException.BadRequest($"until '{until}' is not a Unix time in milliseconds");
        return new()
        {
            Kind = kind ?? "",
            Class = filter.Class,
            Method = filter.Method,
            Key = key ?? "",
            UntilMs = filter.UntilMs,
        };
    }

    private static bool SkipsHandler(string? noHandler) => noHandler switch
    {
        null or "false" => false,
        "true" => true,
        _ => throw AdminException.BadRequest($"{NoHandler} '{noHandler}' is not true or false"),
    };

    private DropAdmin Drops(string? noHandler) => new(services, SkipsHandler(noHandler));

    private MonitoringReader Monitor(string space) => services.History.Monitor(services.Find(space));

    private async Task<IResult> ShowAsync(string ns, string? @class, string? key, CancellationToken cancel)
    {
        var view = await entities.ShowAsync(ns, Required(@class, "class"), Required(key, "key"), cancel)
            .ConfigureAwait(false);
        return Results.Json(view, EntityJson.Default.EntityView);
    }

    private async Task<IResult> ListAsync(
        string ns, string? state, string? @class, string? method, string? cause, string? from, string? limit,
        CancellationToken cancel)
    {
        var filter = new WorkFilter(state ?? WorkGroup.Parked, @class ?? "", method ?? "", cause ?? "");
        var page = await entities.ListAsync(ns, filter, from, Number(limit, "limit") ?? DefaultLimit, cancel)
            .ConfigureAwait(false);
        return Results.Json(page, EntityJson.Default.WorkPage);
    }

    private async Task<IResult> MoveCheckpointAsync(
        string ns, string? source, string? partition, string? action, string? offset, CancellationToken cancel)
    {
        var key = SourceCheckpoint.KeyOf(Required(source, "source"), Required(partition, "partition"));
        await entities.MoveCheckpointAsync(ns, key, Required(action, "action"), Number(offset, "offset"), cancel)
            .ConfigureAwait(false);
        return Results.Json(new ValuesChanged(1), ValueJson.Default.ValuesChanged);
    }

    private async Task<IResult> RetryAllAsync(
        string ns, string? @class, string? method, string? cause, string? until, string? from, HttpContext http)
    {
        CheckParameters(http.Request, FilterParameters);
        var filter = FilterOf(http.Request, @class, method, cause, until);
        var changed = await entities.ChangeAsync(ns, filter, drops: false, from, http.RequestAborted)
            .ConfigureAwait(false);
        return Results.Json(changed, EntityJson.Default.WorkChanged);
    }

    private async Task<IResult> DropAllAsync(
        string ns, string? @class, string? method, string? cause, string? until, string? from,
        [FromQuery(Name = NoHandler)] string? noHandler, HttpContext http)
    {
        CheckParameters(http.Request, [.. FilterParameters, NoHandler]);
        var drops = Drops(noHandler);
        var filter = FilterOf(http.Request, @class, method, cause, until);
        var dropped = await drops.DropAllAsync(ns, filter, from, http.RequestAborted).ConfigureAwait(false);
        return Results.Json(dropped, EntityJson.Default.WorkDropped);
    }

    private async Task<IResult> DropAsync(
        string ns, string? @class, string? key, string? id, [FromQuery(Name = NoHandler)] string? noHandler,
        HttpContext http)
    {
        CheckParameters(http.Request, ["class", "key", "id", NoHandler]);
        var dropped = await Drops(noHandler)
            .DropAsync(ns, Required(@class, "class"), Required(key, "key"), Required(id, "id"), http.RequestAborted)
            .ConfigureAwait(false);
        return Results.Json(dropped, EntityJson.Default.WorkDropped);
    }

    private async Task<IResult> CountPendingAsync(
        string ns, string? kind, string? @class, string? method, string? key, string? until, string? from,
        HttpContext http)
    {
        CheckParameters(http.Request, PendingParameters);
        var order = PendingOf(FilterOf(http.Request, @class, method, cause: null, until), kind, key, until);
        var page = await pending.CountAsync(ns, order, from, http.RequestAborted).ConfigureAwait(false);
        return Results.Json(page, EntityJson.Default.PendingPage);
    }

    private async Task<IResult> DropPendingAsync(
        string ns, string? kind, string? @class, string? method, string? key, string? until, string? from,
        [FromQuery(Name = NoHandler)] string? noHandler, HttpContext http)
    {
        CheckParameters(http.Request, [.. PendingParameters, NoHandler]);
        var order = PendingOf(FilterOf(http.Request, @class, method, cause: null, until), kind, key, until);
        order.SkipsHandler = SkipsHandler(noHandler);
        var dropped = await pending.DropAsync(ns, order, from, http.RequestAborted).ConfigureAwait(false);
        return Results.Json(dropped, EntityJson.Default.WorkDropped);
    }

    private void MapTimer(RouteGroupBuilder group, string action, AccessRule rule, string summary) => group
        .MapPost($"/entities/timer/{action}", async (
            string ns, string? @class, string? key, string? name, CancellationToken cancel) =>
        {
            var fires = rule == AdminRules.FireTimer;
            var type = Required(@class, "class");
            await entities.ChangeTimerAsync(ns, type, Required(key, "key"), Required(name, "name"), fires, cancel)
                .ConfigureAwait(false);
            return Results.Json(new ValuesChanged(1), ValueJson.Default.ValuesChanged);
        })
        .Describe<ValuesChanged>(rule, Tag, summary);
}
