using Divvy.Access.Roles;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using static Divvy.Coordination.Admin.RequestReader;

namespace Divvy.Coordination.Admin;

/// <summary>The routes that pause and resume a namespace.</summary>
internal sealed class PauseEndpoints(PauseAdmin pauses)
{
    private const string Tag = "namespaces";

    public void Map(RouteGroupBuilder group)
    {
        group.MapPost("", async (string ns, string? import, HttpContext context) =>
            {
                var request = await ReadAsync(context, ValueJson.Default.PauseRequest).ConfigureAwait(false);
                var pausing = import is null
                    ? pauses.PauseAsync(ns, request, context.RequestAborted)
                    : pauses.PauseForImportAsync(ns, request, import, context.RequestAborted);
                var view = await pausing.ConfigureAwait(false);
                return Results.Json(view, ValueJson.Default.PauseView);
            })
            .Accepts<PauseRequest>("application/json")
            .Describe<PauseView>(
                AdminRules.Pause,
                Tag,
                "Pauses timers and messages, and optionally writes. import= keeps a pause until its ID ends it.");
        group.MapGet("", (string ns, string? id) => Results.Json(
                pauses.Get(ns, Number(id, "id") ?? throw AdminException.BadRequest("the query needs id=")),
                ValueJson.Default.PauseView))
            .Describe<PauseView>(AccessRule.View, Tag, "Gets the instances that have not applied a pause yet.");
        group.MapDelete("", async (string ns, string? id, string? force, CancellationToken cancel) => Results.Json(
                await pauses.ResumeAsync(ns, Number(id, "id"), force is "true", cancel).ConfigureAwait(false),
                AdminJson.Default.NamespaceView))
            .Describe<NamespaceView>(
                AdminRules.Resume,
                Tag,
                "Ends the pause id=, or the one without an end. force=true also ends those of unfinished imports.");
    }
}
