using Divvy.Access.Roles;
using Divvy.Coordination.Containment;
using Divvy.Records;
using Divvy.Rpc.Sharding;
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

    private CrashRecord RecordOf(string space) =>
        services.Mirror.Current.Cluster.CrashesOf(services.Find(space).Name).Record;

    /// <summary>A released key stays in the record until its work has run, so a release can be repeated.</summary>
    private async Task<IResult> ReleaseAsync(string ns, string? key, CancellationToken cancel)
    {
        if (key is null)
            throw AdminException.BadRequest("the query needs key=");
        var work = RecordOf(ns).Suspects.Select(suspect => suspect.Work).Where(one => one?.Key == key).ToList();
        if (work.Count == 0)
            throw AdminException.NotFound($"nothing of '{key}' is quarantined in {ns}");

        // Listed first, so that an owner which is unavailable leaves the quarantine in place.
        var mayBeParked = work.Exists(one => one is { IsTransient: false, EntityClass: not "" });
        var parked = mayBeParked ? await ListParkedAsync(ns, key, cancel).ConfigureAwait(false) : [];
        await services.Crashes.ChangeAsync(ns, record => CrashPolicy.Release(record, key, NowMs), cancel)
            .ConfigureAwait(false);
        foreach (var item in parked)
        {
            var (name, expiresMs) = EntityItem.RetryOrder(item.Type, item.Id);
            await new ValueAdmin(services).SetAsync(ns, new(key, [], name, expiresMs), cancel).ConfigureAwait(false);
        }

        return Results.Json(new WorkChanged(parked.Count, null), EntityJson.Default.WorkChanged);
    }

    private async Task<List<EntityItem>> ListParkedAsync(string space, string key, CancellationToken cancel)
    {
        List<EntityItem> items = [];
        string? next = null;
        do
        {
            var page = await new ValueAdmin(services).ListAsync(space, key, next, ValueBatch.MaxValues, cancel)
                .ConfigureAwait(false);
            items.AddRange(page.Values.Select(EntityView.ItemOf).OfType<EntityItem>()
                .Where(item => item.IsParked && WorkGroup.CauseOf(item.Error) == WorkName.ParkedCause));
            next = page.Next;
        }
        while (next is not null);
        return [.. items.OrderBy(item => item.At)];
    }
}
