using Divvy.Access.Roles;
using Divvy.Ownership.Containment;
using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Divvy.Coordination.Admin;

/// <summary>The routes that list and release quarantined work.</summary>
internal sealed class QuarantineEndpoints(AdminServices services)
{
    private const string Tag = "namespaces";

    private long NowMs => services.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public void Map(RouteGroupBuilder group)
    {
        group.MapGet("", (string ns) => Results.Json(
                [.. RecordOf(ns).QuarantinedAt(NowMs).Select(QuarantineView.Of)],
                EntityJson.Default.ListQuarantineView))
            .Describe<List<QuarantineView>>(AccessRule.View, Tag, "Lists the work that has ended several processes.");
        group.MapDelete("", ReleaseAsync)
            .Describe<WorkChanged>(AdminRules.Release, Tag, "Releases key=, and retries the work that was parked.");
    }

    /// <summary>An import brings the work that a quarantine has parked, but not the record of its crashes.</summary>
    private static async Task<List<EntityItem>> RequireImportedAsync(
        QuarantinedWork held, string unknown, CancellationToken cancel)
    {
        List<EntityItem> parked;
        try
        {
            parked = await held.ListAsync(cancel).ConfigureAwait(false);
        }
        catch (AdminException failure)
        {
            throw AdminException.NotFound($"{unknown}, and its parked work could not be listed: {failure.Message}");
        }

        return parked.Count > 0 ? parked : throw AdminException.NotFound(unknown);
    }

    private CrashRecord RecordOf(string space) =>
        services.Mirror.Current.Cluster.CrashesOf(services.Find(space).Name).Record;

    /// <summary>A released key stays in the record until its work has run, so a release can be repeated.</summary>
    private async Task<IResult> ReleaseAsync(string ns, string? key, CancellationToken cancel)
    {
        if (key is null)
            throw AdminException.BadRequest("the query needs key=");
        var work = RecordOf(ns).Suspects.Select(suspect => suspect.Work).Where(one => one?.Key == key).ToList();
        var held = new QuarantinedWork(services, ns, key);
        List<EntityItem> parked;
        if (work.Count == 0)
        {
            var unknown = $"nothing of '{key}' is quarantined in {ns}";
            parked = await RequireImportedAsync(held, unknown, cancel).ConfigureAwait(false);
        }
        else
        {
            // Listed first, so that an owner which is unavailable leaves the quarantine in place.
            parked = work.Exists(one => one.CanBeParked) ? await held.ListAsync(cancel).ConfigureAwait(false) : [];
            await services.Crashes.ChangeAsync(ns, record => CrashPolicy.Release(record, key, NowMs), cancel)
                .ConfigureAwait(false);
        }

        await held.RetryAsync(parked, cancel).ConfigureAwait(false);
        return Results.Json(new WorkChanged(parked.Count, null), EntityJson.Default.WorkChanged);
    }
}
