using Divvy.Coordination.Layout;
using Divvy.Core.Keys;

namespace Divvy.Server;

/// <summary>Decides what the number of shards in a node's or server's settings does to an existing namespace. Pure.
/// </summary>
/// <remarks>Earlier versions ignored the setting there, so it may have differed for a long time. So the namespace
/// records it, and grows only when it is raised. The default may only mean that the setting was omitted.</remarks>
internal static class ShardsSetting
{
    public static NamespaceConfig Apply(NamespaceConfig stored, int setting)
    {
        if (stored.Layout == NamespaceLayout.Listed || stored.Deleting || setting <= stored.ShardsSetting)
            return stored;
        var isRaised = stored.ShardsSetting is not null && setting != NamespaceConfig.DefaultShards;
        var grows = isRaised && setting > stored.TargetShards;
        return stored with { ShardsSetting = setting, GrowsTo = grows ? setting : stored.GrowsTo };
    }

    /// <summary>What to do about a setting that has had no effect.</summary>
    public static string RemedyFor(string name, NamespaceConfig stored, int setting)
    {
        if (stored.Layout == NamespaceLayout.Listed)
            return "Its shards are added by name.";
        return setting > stored.TargetShards
            ? $"Let it grow with 'divvy ns change {name} --shards {setting}'."
            : "The number of shards can only grow.";
    }
}
