using System.Globalization;
using Divvy.Coordination.Admin;
using Divvy.StorageFormats;
using Divvy.WebConsole.Text;

namespace Divvy.WebConsole.Verbs;

/// <summary>The commands for entities. An order for one entity has its key as the target.</summary>
internal static class EntityVerbs
{
    public static readonly Verb RetryParked = new(
        "Retry", AdminRules.SetValue, _ => new("The message runs once more. If it fails again, it stays parked."),
        (admin, order, cancel) =>
        {
            var (name, expiresMs) = EntityItem.RetryOrder(order["type"]!, order["id"]!);
            return new ValueAdmin(admin).SetAsync(order.Namespace!, new(order.Target, [], name, expiresMs), cancel);
        });

    public static readonly Verb DropParked = new(
        "Drop", AdminRules.DropOne, scene => WithHandlers(scene, new("The message is deleted, and never runs again.")),
        (admin, order, cancel) => new DropAdmin(admin, SkipsHandler(order))
            .DropAsync(order.Namespace!, order["type"]!, order.Target, order["id"]!, cancel))
    {
        Form = (_, _) => [HandlerField],
    };

    public static readonly Verb RetryAll = new(
        "Retry all", AdminRules.RetryWork,
        scene => Preview(scene, "Each runs once more. What fails again stays parked."), RetryAllAsync);

    public static readonly Verb DropAll = new(
        "Drop all", AdminRules.DropWork,
        scene => WithHandlers(scene, Preview(scene, "They are deleted, and never run again.")), DropAllAsync)
    {
        Form = (_, _) => [HandlerField],
    };

    public static readonly Verb FireTimer = new(
        "Fire", AdminRules.FireTimer, _ => new("The timer fires now. A recurring one then continues from now."),
        (admin, order, cancel) => ChangeTimerAsync(admin, order, fires: true, cancel));

    public static readonly Verb CancelTimer = new(
        "Cancel timer", AdminRules.CancelTimer, _ => new("The timer is deleted, with all its later occurrences."),
        (admin, order, cancel) => ChangeTimerAsync(admin, order, fires: false, cancel));

    public static readonly Verb Pause = new(
        "Pause entities", AdminRules.Pause,
        _ => new("Timers, messages and effects wait until you resume them. Calls keep working."),
        (admin, order, cancel) => new PauseAdmin(admin).PauseAsync(order.Namespace!, new(), cancel));

    public static readonly Verb Resume = new(
        "Resume entities", AdminRules.Resume,
        _ => new("The timers, messages and effects that have waited run now. An export ends its own pause."),
        (admin, order, cancel) => new PauseAdmin(admin).ResumeAsync(order.Namespace!, null, false, cancel));

    public static readonly Verb Rebuild = new(
        "Rebuild", AdminRules.DeleteValue,
        _ => new("Within ten seconds, the projection begins to copy all entities again."),
        (admin, order, cancel) => new ValueAdmin(admin)
            .DeleteAsync(order.Namespace!, FillRecord.Key, FillRecord.NameOf(order.Target), cancel));

    private const int MaxNamedGroups = 8;

    private static Field HandlerField => new("no-handler", "Run no failure handler", "false", ["true"]);

    /// <summary>An order for the parked work that matches a filter, and was parked no later than a time.</summary>
    public static Order ForAll(Verb verb, string? space, WorkFilter filter, DateTimeOffset? until) =>
        new Order(verb, space).With("class", filter.Class).With("method", filter.Method).With("cause", filter.Cause)
            .With("until", until?.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture));

    /// <summary>An order for a parked item or a timer.</summary>
    public static Order ForOne(Verb verb, string? space, EntityItem item)
    {
        var order = new Order(verb, space, item.Key).With("type", item.Type);
        // The name of a timer can begin or end with a space, which a form would lose.
        return order with { Values = order.Values.SetItem("id", item.Id) };
    }

    private static WorkFilter FilterOf(Order order) => new(
        WorkGroup.Parked, order["class"] ?? "", order["method"] ?? "", order["cause"] ?? "",
        long.Parse(order["until"] ?? "0", CultureInfo.InvariantCulture));

    private static Outlook Preview(Scene scene, string consequence)
    {
        var filter = FilterOf(scene.Order);
        var groups = scene.Entities!.Work.Where(work => filter.Matches(work.Group)).ToList();
        if (groups.Count == 0)
            return Outlook.Blocked("nothing that matches is parked any more");
        var named = groups.Take(MaxNamedGroups)
            .Select(work => $"{Show.Count(work.Count, work.Kind)} of {work.Class}: {work.Method}, {work.Cause}");
        List<string> lines = [.. named];
        if (groups.Count > MaxNamedGroups)
            lines.Add($"{Show.Number(groups.Skip(MaxNamedGroups).Sum(work => work.Count))} more with other causes");
        return new([.. lines, consequence, "What was parked after this count is left alone."]);
    }

    private static bool SkipsHandler(Order order) => order[HandlerField.Name] == "true";

    private static Outlook WithHandlers(Scene scene, Outlook drop)
    {
        if (drop.Obstacle is not null)
            return drop;
        return SkipsHandler(scene.Order)
            ? drop with { Warning = "No failure handler runs, so nothing is refunded or undone." }
            : drop with { Lines = [.. drop.Lines, "Where the work has a failure handler, that handler runs once."] };
    }

    private static async Task RetryAllAsync(AdminServices admin, Order order, CancellationToken cancel)
    {
        string? next = null;
        do
        {
            var changed = await new EntityAdmin(admin)
                .ChangeAsync(order.Namespace!, FilterOf(order), drops: false, next, cancel);
            next = changed.Next;
        }
        while (next is not null);
    }

    private static async Task DropAllAsync(AdminServices admin, Order order, CancellationToken cancel)
    {
        var drops = new DropAdmin(admin, SkipsHandler(order));
        var total = new WorkDropped();
        do
        {
            total = total.Add(await drops.DropAllAsync(order.Namespace!, FilterOf(order), total.Next, cancel));
        }
        while (total.Next is not null);

        if (total.DescribeKept() is { } kept)
            throw AdminException.Conflict($"{total.Count} dropped, but {kept.TrimEnd('.')}");
    }

    private static Task ChangeTimerAsync(AdminServices admin, Order order, bool fires, CancellationToken cancel) =>
        new EntityAdmin(admin)
            .ChangeTimerAsync(order.Namespace!, order["type"]!, order.Target, order["id"]!, fires, cancel);
}
