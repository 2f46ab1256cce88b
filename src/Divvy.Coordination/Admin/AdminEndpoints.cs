using System.Globalization;
using System.Text.Json.Serialization.Metadata;
using Divvy.Access;
using Divvy.Access.Audit;
using Divvy.Access.Roles;
using Divvy.Client.Etcd;
using Divvy.Coordination.Doctor;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Mirror;
using Divvy.Coordination.Safety;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using static Divvy.Coordination.Admin.RequestReader;

namespace Divvy.Coordination.Admin;

/// <summary>The admin API over HTTP: paths, bodies, statuses. What it does is in the <c>*Admin</c> classes. Every error
/// is application/problem+json with a detail that says what to do.</summary>
internal sealed class AdminEndpoints(AdminServices services)
{
    private readonly NamespaceAdmin namespaces = new(services);
    private readonly InstanceAdmin instances = new(services);
    private readonly ShardAdmin shards = new(services);
    private readonly ListedShardAdmin listed = new(services);
    private readonly RangeAdmin ranges = new(services);
    private readonly EventAdmin events = new(services);
    private readonly ServerAdmin server = new(services);
    private readonly DoctorAdmin doctor = new(services);

    public void Map(IEndpointRouteBuilder endpoints)
    {
        var api = endpoints.MapGroup("/api/v1").AddEndpointFilter(AnswerWithProblems);
        api.MapGet("/servers", () => Ok(server.View(), AdminJson.Default.ServerView))
            .Describe<ServerView>(AccessRule.ViewAny, "server", "Gets this server and the leader of each namespace.");
        api.MapPost("/sessions/{session}/renewals", async (string session, HttpContext context) =>
            {
                var renewal = await RenewAsync(session, CallerOf(context), context.RequestAborted)
                    .ConfigureAwait(false);
                return Ok(renewal, AdminJson.Default.RenewalView);
            })
            .Describe<RenewalView>(AdminRules.Renew, "servers", "Renews an instance's session, as its heartbeats do.");
        api.MapGet("/doctor", async (HttpContext context, CancellationToken cancel) => Ok(
                await doctor.CheckAsync(CallerOf(context), cancel).ConfigureAwait(false),
                DoctorJson.Default.DoctorReport))
            .Describe<DoctorReport>(AccessRule.ViewAny, "safety", "Checks the cluster for common mistakes.");
        MapUsers(api);
        MapSafety(api);
        MapSwitches(api.MapGroup("/namespaces/{ns}"));
        MapNamespaces(api.MapGroup("/namespaces"));
        MapInstances(api.MapGroup("/namespaces/{ns}/instances"));
        MapShards(api.MapGroup("/namespaces/{ns}/shards"));
        MapRanges(api.MapGroup("/namespaces/{ns}/shards"));
        new HistoryEndpoints(services).Map(api.MapGroup("/namespaces/{ns}"));
        new EntityEndpoints(services).Map(api.MapGroup("/namespaces/{ns}"));
        new ValueEndpoints(new ValueAdmin(services), new TransferAdmin(services), new ShapeAdmin(services))
            .Map(api.MapGroup("/namespaces/{ns}/values"));
        new QuarantineEndpoints(services).Map(api.MapGroup("/namespaces/{ns}/quarantine"));
        new PauseEndpoints(new PauseAdmin(services)).Map(api.MapGroup("/namespaces/{ns}/pause"));
        api.MapGet("/namespaces/{ns}/plan", (string ns) => Ok(namespaces.Preview(ns), AdminJson.Default.PlanView))
            .Describe<PlanView>(AccessRule.View, "plan", "Previews the current plan without running it.");
        api.MapGet(
                "/namespaces/{ns}/events",
                (string ns, string? after, string? limit) => Ok(
                    events.List(ns, Number(after, "after"), Number(limit, "limit")), AdminJson.Default.EventPage))
            .Describe<EventPage>(AccessRule.View, "events", "Lists the newest events, or those following after=.");
        api.MapFallback(context => Task.FromException(AdminException.NotFound(
                $"{context.Request.Method} {context.Request.Path} is not part of the API: see /openapi/v1.json")))
            .WithMetadata(AccessRule.ViewAny).ExcludeFromDescription();
        MapHealth(endpoints);
    }

    /// <summary>An application that maps the API without a door has its own way to keep callers out.</summary>
    private static Caller CallerOf(HttpContext context) =>
        AccessDoor.CallerOf(context) ?? new Caller(Caller.AnonymousName, () => [new Grant(AccessRole.Admin)]);

    private void MapUsers(RouteGroupBuilder api)
    {
        api.MapGet("/me", (HttpContext context) =>
            {
                var caller = CallerOf(context);
                var roles = caller.Grants.Distinct().Select(grant => grant.ToString());
                return Ok(new CallerView(caller.Name, [.. roles]), AdminJson.Default.CallerView);
            })
            .Describe<CallerView>(AccessRule.ViewAny, "users", "Gets the caller's name and roles.");
        api.MapGet("/audit", async (string? @namespace, string? limit, HttpContext context) =>
            {
                var most = Number(limit, "limit") ?? 100;
                if (most < 1 || most > services.Audit.Kept)
                    throw AdminException.BadRequest($"limit {most} is not from 1 to {services.Audit.Kept}");
                var entries = await services.Audit
                    .ReadAsync(CallerOf(context), @namespace, (int)most, context.RequestAborted).ConfigureAwait(false);
                return Ok(entries, AdminJson.Default.IReadOnlyListAuditEntry);
            })
            .Describe<IReadOnlyList<AuditEntry>>(AdminRules.ReadAudit, "users", "Lists audit entries, newest first.");
    }

    private async Task<RenewalView> RenewAsync(string session, Caller caller, CancellationToken cancellationToken)
    {
        if (!long.TryParse(session, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var lease))
            throw new AdminException(400, "Not a session", $"'{session}' is not a hexadecimal session ID");
        if (services.Mirror.StoreWentBack)
            throw new AdminException(503, "Not ready", StoreMirror.WentBackCause);
        var snapshot = services.Mirror.Current;
        var isOwn = caller.May(AccessRole.Host, null) || snapshot.Names.Any(name => caller.May(AccessRole.Host, name)
            && snapshot.Get(name).Instances.Values.Any(instance => instance.Ref.Session.Value == lease));
        var ttl = isOwn
            ? await services.Store.KeepAliveOnceAsync(lease, cancellationToken).ConfigureAwait(false)
            : null;
        return ttl > TimeSpan.Zero
            ? new RenewalView((long)ttl.Value.TotalMilliseconds)
            : throw AdminException.NotFound($"there is no session {session}: it is over");
    }

    private void MapNamespaces(RouteGroupBuilder group)
    {
        group.MapGet("", (HttpContext context) => Ok<IReadOnlyList<NamespaceView>>(
                [.. namespaces.List().Where(view => CallerOf(context).May(AccessRole.Monitor, view.Name))],
                AdminJson.Default.IReadOnlyListNamespaceView))
            .Describe<IReadOnlyList<NamespaceView>>(AccessRule.ViewAny, "namespaces", "Lists visible namespaces.");
        // The endpoint generator discards the result of an async handler whose only parameter is the context.
        group.MapPost("", async (HttpContext context, CancellationToken cancellationToken) =>
            {
                var body = await ReadAsync(context, AdminJson.Default.NamespaceCreate).ConfigureAwait(false);
                var view = await namespaces.CreateAsync(body, cancellationToken).ConfigureAwait(false);
                context.Response.Headers.Location = $"/api/v1/namespaces/{view.Name}";
                return Results.Json(view, AdminJson.Default.NamespaceView, statusCode: StatusCodes.Status201Created);
            })
            .Accepts<NamespaceCreate>("application/json")
            .Describe<NamespaceView>(
                AdminRules.CreateNamespace, "namespaces", "Creates a namespace.", StatusCodes.Status201Created);
        group.MapGet("/{ns}", (string ns) => Ok(namespaces.Get(ns), AdminJson.Default.NamespaceView))
            .Describe<NamespaceView>(AccessRule.View, "namespaces", "Gets a namespace.");
        group.MapPatch("/{ns}", async (string ns, HttpContext context) =>
            {
                var body = await ReadAsync(context, AdminJson.Default.NamespaceChange).ConfigureAwait(false);
                var view = await namespaces.ChangeAsync(ns, body, context.RequestAborted).ConfigureAwait(false);
                return Ok(view, AdminJson.Default.NamespaceView);
            })
            .Accepts<NamespaceChange>("application/json")
            .Describe<NamespaceView>(AdminRules.ChangeNamespace, "namespaces", "Changes settings of a namespace.");
        group.MapDelete("/{ns}", async (string ns, HttpContext context) =>
            {
                var view = await namespaces.DeleteAsync(ns, context.RequestAborted).ConfigureAwait(false);
                return Results.Json(view, AdminJson.Default.NamespaceView, statusCode: StatusCodes.Status202Accepted);
            })
            .Describe<NamespaceView>(
                AdminRules.DeleteNamespace,
                "namespaces",
                "Starts deleting a namespace: its shards close, then all its data is removed.",
                StatusCodes.Status202Accepted);
    }

    private void MapInstances(RouteGroupBuilder group)
    {
        group.MapGet("", (string ns) => Ok(instances.List(ns), AdminJson.Default.IReadOnlyListInstanceView))
            .Describe<IReadOnlyList<InstanceView>>(AccessRule.View, "instances", "Lists a namespace's instances.");
        group.MapGet(
                "/{instance}",
                (string ns, string instance) => Ok(instances.Get(ns, instance), AdminJson.Default.InstanceView))
            .Describe<InstanceView>(AccessRule.View, "instances", "Gets an instance.");
        MapStatus(group, AdminRules.Cordon, OperatorStatus.Cordoned, "It keeps its shards and gets no new ones.");
        MapStatus(group, AdminRules.Uncordon, null, "Cancels a cordon or a drain.");
        MapStatus(group, AdminRules.Drain, OperatorStatus.Draining, "Its shards move away and it gets no new ones.");
    }

    private void MapStatus(RouteGroupBuilder group, AccessRule rule, OperatorStatus? status, string summary) =>
        group.MapPost($"/{{instance}}/{rule.Verb}", async (string ns, string instance, HttpContext context) =>
            {
                var view = await instances.SayAsync(ns, instance, status, context.RequestAborted).ConfigureAwait(false);
                return Ok(view, AdminJson.Default.InstanceView);
            })
            .Describe<InstanceView>(rule, "instances", summary);

    private void MapShards(RouteGroupBuilder group)
    {
        group.MapGet(
                "",
                (string ns, string? instance) =>
                    Ok(shards.List(ns, instance), AdminJson.Default.IReadOnlyListShardView))
            .Describe<IReadOnlyList<ShardView>>(
                AccessRule.View, "shards", "Lists the shards of a namespace or of one instance.");
        group.MapPost("", async (string ns, HttpContext context) =>
            {
                var body = await ReadAsync(context, AdminJson.Default.ShardsAdd).ConfigureAwait(false);
                var added = await listed.AddAsync(ns, body, context.RequestAborted).ConfigureAwait(false);
                return Ok(added, AdminJson.Default.ShardsAdded);
            })
            .Accepts<ShardsAdd>("application/json")
            .Describe<ShardsAdded>(
                AdminRules.AddShards, "shards", "Adds shards to a listed namespace; existing shards are kept.");
        group.MapPost("/{shard}/finish", async (string ns, string shard, HttpContext context) =>
                Results.Json(
                    await shards.FinishAsync(ns, shard, context.RequestAborted).ConfigureAwait(false),
                    AdminJson.Default.ShardView,
                    statusCode: StatusCodes.Status202Accepted))
            .Describe<ShardView>(
                AdminRules.FinishShard,
                "shards",
                "Finishes a shard of a listed namespace: its owner yields, then it is removed.",
                StatusCodes.Status202Accepted);
        group.MapGet("/{shard}", (string ns, string shard) => Ok(shards.Get(ns, shard), AdminJson.Default.ShardView))
            .Describe<ShardView>(AccessRule.View, "shards", "Gets a shard.");
        group.MapPost("/{shard}/move", async (string ns, string shard, HttpContext context) =>
            {
                var body = await ReadAsync(context, AdminJson.Default.MoveRequest).ConfigureAwait(false);
                var view = await shards.MoveAsync(ns, shard, body.To, context.RequestAborted).ConfigureAwait(false);
                return Ok(view, AdminJson.Default.ShardView);
            })
            .Accepts<MoveRequest>("application/json")
            .Describe<ShardView>(AdminRules.Move, "shards", "Begins a planned move to an instance.");
        group.MapPost("/{shard}/pin", async (string ns, string shard, HttpContext context) =>
            {
                var body = await ReadAsync(context, AdminJson.Default.PinRequest).ConfigureAwait(false);
                var view = await shards.PinAsync(ns, shard, body.Instance, context.RequestAborted)
                    .ConfigureAwait(false);
                return Ok(view, AdminJson.Default.ShardView);
            })
            .Accepts<PinRequest>("application/json")
            .Describe<ShardView>(AdminRules.Pin, "shards", "Pins a shard to an instance: it moves there and stays.");
        group.MapPost("/{shard}/unpin", async (string ns, string shard, HttpContext context) =>
                Ok(
                    await shards.UnpinAsync(ns, shard, context.RequestAborted).ConfigureAwait(false),
                    AdminJson.Default.ShardView))
            .Describe<ShardView>(AdminRules.Unpin, "shards", "Removes a pin.");
    }

    private void MapRanges(RouteGroupBuilder group)
    {
        group.MapPost("/{shard}/split", async (string ns, string shard, HttpContext context) =>
            {
                var body = await ReadAsync(context, AdminJson.Default.SplitRequest).ConfigureAwait(false);
                var views = await ranges.SplitAsync(ns, shard, body.At, context.RequestAborted).ConfigureAwait(false);
                return Ok(views, AdminJson.Default.IReadOnlyListShardView);
            })
            .Accepts<SplitRequest>("application/json")
            .Describe<IReadOnlyList<ShardView>>(
                AdminRules.Split, "shards", "Splits a shard of layout ranges and returns both halves.");
        group.MapPost("/{shard}/merge", async (string ns, string shard, HttpContext context) =>
            {
                var body = await ReadAsync(context, AdminJson.Default.MergeRequest).ConfigureAwait(false);
                var views = await ranges.MergeAsync(ns, shard, body.With, context.RequestAborted).ConfigureAwait(false);
                return Ok(views, AdminJson.Default.IReadOnlyListShardView);
            })
            .Accepts<MergeRequest>("application/json")
            .Describe<IReadOnlyList<ShardView>>(
                AdminRules.Merge, "shards", "Merges a shard with a neighbour that has the same owner.");
    }

    private void MapSafety(RouteGroupBuilder api)
    {
        api.MapGet("/safety", (HttpContext context, CancellationToken cancel) => JudgeAsync(null, context, cancel))
            .Describe<DeployVerdict>(AccessRule.ViewAny, "safety", "Whether it is safe to deploy, and why.");
        api.MapGet("/namespaces/{ns}/safety", JudgeAsync)
            .Describe<DeployVerdict>(AccessRule.View, "safety", "Deploy safety for one namespace.");
        api.MapGet("/safety/stop", (string? names, HttpContext context) => JudgeStopAsync(null, names, context))
            .Describe<DeployVerdict>(AccessRule.ViewAny, "safety", "Whether names=a,b may stop together, and why.");
        api.MapGet("/namespaces/{ns}/safety/stop", JudgeStopAsync)
            .Describe<DeployVerdict>(AccessRule.View, "safety", "Whether names=a,b may stop, for one namespace.");
    }

    private async Task<IResult> JudgeStopAsync(string? ns, string? names, HttpContext context) => Ok(
        await new SafetyAdmin(services).JudgeStopAsync(CallerOf(context), ns, names, context.RequestAborted)
            .ConfigureAwait(false),
        AdminJson.Default.DeployVerdict);

    private async Task<IResult> JudgeAsync(string? ns, HttpContext context, CancellationToken cancellationToken) => Ok(
        await new SafetyAdmin(services).JudgeAsync(CallerOf(context), ns, cancellationToken).ConfigureAwait(false),
        AdminJson.Default.DeployVerdict);

    private void MapSwitches(RouteGroupBuilder group)
    {
        var (approvals, cooling) = (new ApprovalAdmin(services), new CoolingAdmin(services));
        group.MapGet("/approval", (string ns) => Ok(approvals.View(ns), AdminJson.Default.ApprovalView))
            .Describe<ApprovalView>(AccessRule.View, "plan", "The moves that wait for an operator.");
        group.MapPost("/approval", async (string ns, HttpContext context) =>
            {
                var body = await ReadAsync(context, AdminJson.Default.ApproveRequest).ConfigureAwait(false);
                var view = await approvals.ApproveAsync(ns, body, context.RequestAborted).ConfigureAwait(false);
                return Ok(view, AdminJson.Default.ApprovalView);
            })
            .Accepts<ApproveRequest>("application/json")
            .Describe<ApprovalView>(AdminRules.Approve, "plan", "Approves moves; an empty list withdraws an approval.");
        group.MapPost("/cooling", async (string ns, HttpContext context) =>
            {
                var body = await ReadAsync(context, AdminJson.Default.CoolingChange).ConfigureAwait(false);
                var view = await cooling.ChangeAsync(ns, body, context.RequestAborted).ConfigureAwait(false);
                return Ok(view, AdminJson.Default.NamespaceView);
            })
            .Accepts<CoolingChange>("application/json")
            .Describe<NamespaceView>(AdminRules.Cooling, "gateways", "Sets how all gateways handle hot keys.");
    }

    private void MapHealth(IEndpointRouteBuilder endpoints)
    {
        endpoints.MapGet("/health", () => Ok(new HealthView("ok", []), AdminJson.Default.HealthView))
            .WithMetadata(AccessRule.Anybody)
            .WithTags("health").WithSummary("The process is running.").Produces<HealthView>();
        endpoints.MapGet("/ready", async (CancellationToken cancellationToken) =>
            {
                var missing = await server.MissingAsync(cancellationToken).ConfigureAwait(false);
                return missing.Count == 0
                    ? Ok(new HealthView("ok", []), AdminJson.Default.HealthView)
                    : Results.Json(
                        new HealthView("unavailable", missing), AdminJson.Default.HealthView,
                        statusCode: StatusCodes.Status503ServiceUnavailable);
            })
            .WithMetadata(AccessRule.Anybody)
            .WithTags("health").WithSummary("The server can do its work; if not, what is missing.")
            .Produces<HealthView>().Produces<HealthView>(StatusCodes.Status503ServiceUnavailable);
    }

    private static IResult Ok<T>(T view, JsonTypeInfo<T> type) => Results.Json(view, type);

    private async ValueTask<object?> AnswerWithProblems(
        EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        try
        {
            return await next(context).ConfigureAwait(false);
        }
        catch (AdminException failure)
        {
            return Results.Problem(failure.Message, statusCode: failure.Status, title: failure.Title);
        }
        catch (EtcdException failure)
        {
            return Results.Problem(
                $"server {services.Options.ServerId} cannot reach its store: {failure.Message}",
                statusCode: StatusCodes.Status503ServiceUnavailable, title: "The store does not respond");
        }
    }
}
