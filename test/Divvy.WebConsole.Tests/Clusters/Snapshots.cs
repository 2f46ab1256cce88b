using System.Collections.Immutable;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Mirror;
using Divvy.Core.Assignment;
using Divvy.Core.Health;
using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.WebConsole.Tests.Clusters;

/// <summary>Namespaces without a store. An instance is a letter.</summary>
internal static class Snapshots
{
    public static SessionRef Session(char instance) => new(new InstanceId($"{instance}"), new SessionId(instance));

    /// <summary>The owner of each shard, and who lives: <c>Of("aab", "abc")</c>.</summary>
    public static NamespaceSnapshot Of(string owners, string live, NamespaceConfig? config = null)
    {
        var records = FixedLayout.Shards(owners.Length)
            .Zip(owners, (layout, owner) => new ShardRecord { Shard = layout.Shard, Range = layout.Range, Owner = Session(owner) }).ToList();
        return NamespaceSnapshot.Empty("game") with
        {
            Config = (config ?? new()) with { Shards = owners.Length },
            Candidates = ImmutableSortedDictionary<string, MirroredCandidate>.Empty.Add("1", new("server", new Revision(1))),
            Instances = live.Select(Session)
                .ToImmutableSortedDictionary(one => one.Instance, one => new MirroredInstance(one, new() { Address = "" }, new Revision(1))),
            Shards = records.ToImmutableSortedDictionary(one => one.Shard, one => new VersionedShard(one, new Revision(2))),
            ShardsBySession = records.GroupBy(one => one.Owner!.Value.Session, one => one.Shard)
                .ToImmutableDictionary(held => held.Key, held => held.ToImmutableHashSet()),
        };
    }

    public static NamespaceSnapshot With(this NamespaceSnapshot space, char instance, OperatorStatus status) =>
        space with { Statuses = space.Statuses.SetItem(Session(instance).Instance, status) };

    public static NamespaceSnapshot With(this NamespaceSnapshot space, string shard, Func<ShardRecord, ShardRecord> change)
    {
        var record = change(space.Shards[new(shard)].Record);
        return space with
        {
            Shards = space.Shards.SetItem(record.Shard, new(record, new Revision(3))),
            Counts = space.Counts.Replace(space.Shards[record.Shard].Record, record),
            Unsettled = record.Phase == ShardPhase.Stable ? space.Unsettled : space.Unsettled.Add(record.Shard),
        };
    }

    /// <summary>These are suspended; all have let go of a shard of late.</summary>
    public static FleetHealth Sick(string instances) => new(
        instances.ToImmutableSortedDictionary(Session, _ => new InstanceHealth(HealthState.Suspended, HealthState.Well, 3, "disk full", 500)),
        ImmutableSortedDictionary<ShardId, ShardHealth>.Empty,
        [.. "abcd".Select(Session)]);
}
