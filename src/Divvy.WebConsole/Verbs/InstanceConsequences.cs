using Divvy.Coordination.Layout;
using Divvy.Coordination.Mirror;
using Divvy.Core.Health;
using Divvy.Core.Identity;
using Divvy.WebConsole.Text;

namespace Divvy.WebConsole.Verbs;

/// <summary>What follows from an operator's word on an instance, by the planner itself. Pure.</summary>
internal static class InstanceConsequences
{
    private const string Lasts = "This applies until it is uncordoned, even after a restart.";

    public static Outlook Cordon(Scene scene) => new(
        $"{scene.Order.Target} keeps its {Show.Count(scene.ShardsOf(scene.Order.Target), "shard")} and gets no more.",
        Lasts)
    {
        Warning = HasOtherTaker(scene) ? null : "No healthy instance would be left to take a shard whose owner fails.",
    };

    public static Outlook Drain(Scene scene)
    {
        var id = new InstanceId(scene.Order.Target);
        var plan = scene.Plan(
            scene.Space with { Statuses = scene.Space.Statuses.SetItem(id, OperatorStatus.Draining) });
        var stuck = plan.Unplaceable;
        return new Outlook([.. Scene.Describe(plan), Lasts])
        {
            Warning = !stuck.IsEmpty ? $"{Show.Count(stuck.Length, "shard")} cannot be placed: {stuck[0].Reason}."
                : HasOtherTaker(scene) ? null
                : "No healthy instance is available to take its shards.",
        };
    }

    public static Outlook Uncordon(Scene scene)
    {
        var id = new InstanceId(scene.Order.Target);
        if (scene.Find(id.Value) is not { } instance)
            return new Outlook($"{id} is offline. It takes shards when it is back.");
        var plan = scene.Plan(scene.Space with { Statuses = scene.Space.Statuses.Remove(id) });
        return new Outlook([$"{id} may be given shards again.", .. Scene.Describe(plan)])
        {
            Warning = instance.Record.Status == ServiceStatus.Draining
                ? $"{id} is shutting down, and continues to drain."
                : SicknessOf(scene, instance),
        };
    }

    public static string? SicknessOf(Scene scene, MirroredInstance instance) =>
        scene.Health.Of(instance.Ref) is { Takes: not HealthState.Well } health
            ? $"The handlers of {instance.Ref.Instance} fail: {health.Error}"
            : null;

    private static bool HasOtherTaker(Scene scene) => scene.Space.Instances.Values.Any(
        one => one.Ref.Instance.Value != scene.Order.Target && scene.Takes(one) && SicknessOf(scene, one) is null);
}
