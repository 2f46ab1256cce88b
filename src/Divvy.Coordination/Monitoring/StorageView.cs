namespace Divvy.Coordination.Monitoring;

/// <summary>How a namespace's instances use their store or database.</summary>
/// <param name="Total">All instances together.</param>
/// <param name="Instances">Those that have a <c>ShardStore</c> and report it.</param>
/// <param name="Database">Null: the engine is not PostgreSQL, or no instance can reach it.</param>
internal sealed record StorageView(
    InstanceStorageView Total, IReadOnlyList<InstanceStorageView> Instances, DatabaseView? Database);
