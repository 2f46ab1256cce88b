namespace Divvy.Client.Storage;

/// <summary>Work that lasts for one stay of a shard's values in this instance.</summary>
internal interface IShardCompanion
{
    /// <summary>It acts on values when they are due.</summary>
    bool IsActive { get; }

    /// <summary>The shard can be found by its keys.</summary>
    void Start();

    /// <summary>A value with a due time was stored. It is called under the shard's lock.</summary>
    void NoteDue(StateKey key, long dueMs);

    /// <summary>Called once a second.</summary>
    void Tick();

    /// <summary>It can be called more than once, and before <see cref="Start"/>.</summary>
    void Close();
}
