namespace Divvy.Core.Hosting;

/// <summary>A shard event in an instance's journal.</summary>
public enum JournalEvent
{
    Prepared,

    /// <summary>The instance considers itself the owner of the shard from now on.</summary>
    Activated,

    /// <summary>Ownership ended because the instance yielded the shard.</summary>
    Yielded,

    /// <summary>Ownership ended because the instance dropped the shard.</summary>
    Dropped,

    /// <summary>Ownership ended because the session expired.</summary>
    LeaseLost,
}
