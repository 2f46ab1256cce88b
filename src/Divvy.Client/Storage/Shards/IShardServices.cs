using Divvy.Rpc.Sharding;

namespace Divvy.Client.Storage;

/// <summary>What the open shards of a namespace share.</summary>
internal interface IShardServices
{
    EngineClient Client { get; }

    /// <summary>The rounds of the shards whose table is in this process.</summary>
    SendRounds Rounds { get; }

    ShardStoreOptions Options { get; }

    TimeProvider Time { get; }

    /// <summary>Null: the namespace is not paused.</summary>
    Pause? Pause { get; }

    /// <summary>Evicts idle keys until the shards fit their budget. Call it without a shard's lock.</summary>
    void Trim();

    /// <summary>Closes a shard whose values in memory may differ from the stored ones.</summary>
    /// <param name="shard">The shard.</param>
    /// <param name="cause">How its batch in flight has failed, if that is known.</param>
    void Fence(OpenShard shard, Exception? cause);
}
