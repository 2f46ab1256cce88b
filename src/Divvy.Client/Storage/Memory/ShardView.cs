namespace Divvy.Client.Storage;

/// <summary>Holds a shard's lock until it is disposed, and reads the values of keys that are in memory.</summary>
internal ref struct ShardView(Lock.Scope held, ShardValues values, long nowMs)
{
    private Lock.Scope held = held;

    /// <summary>All that <see cref="Ahead"/> returns is stored when this batch is; null: it is already.</summary>
    public readonly WriteBatch? Newest => values.Newest;

    /// <summary>The value as it will be after the writes in flight.</summary>
    public readonly StoredValue? Ahead(StateKey key) =>
        values.ReadAhead(key) is { } value && value.IsLive(nowMs) ? value : null;

    public readonly StoredValue? Stored(StateKey key) => values.Read(key, nowMs);

    /// <inheritdoc cref="ShardValues.From"/>
    public readonly IEnumerable<(StateKey Key, StoredValue Value)> From(StateKey first, string prefix) =>
        values.From(first, prefix, nowMs);

    /// <inheritdoc cref="ShardValues.ListAhead"/>
    public readonly List<StateKey> ListAhead(StateKey prefix) => values.ListAhead(prefix, nowMs);

    /// <inheritdoc cref="ShardValues.ResidentKeys"/>
    public readonly string[] CopyKeys() => [.. values.ResidentKeys];

    /// <inheritdoc cref="ShardValues.Expiring"/>
    public readonly IEnumerable<(long AtMs, StateKey Key)> Expiring((long AtMs, StateKey Key) after, long untilMs) =>
        values.Expiring(after, untilMs);

    /// <inheritdoc cref="ShardValues.WorkFrom"/>
    public readonly IEnumerable<StateKey> WorkFrom((ulong Hash, StateKey Key) first) => values.WorkFrom(first);

    public void Dispose() => held.Dispose();
}
