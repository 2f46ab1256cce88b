namespace Divvy.Client.Storage;

/// <summary>When a <see cref="ShardStore"/> loads values into memory.</summary>
public enum ValueLoading
{
    /// <summary>The owner holds all values of its shards, up to <see cref="ShardStoreOptions.MaxBytes"/>.</summary>
    Resident,

    /// <summary>The owner loads a key's values when they are used, and keeps up to
    /// <see cref="ShardStoreOptions.CacheBytes"/>. Only the asynchronous methods can be used, and a transaction can use
    /// only its own key.</summary>
    OnDemand,
}
