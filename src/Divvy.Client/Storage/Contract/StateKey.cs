using Divvy.Client.Hosting;

namespace Divvy.Client.Storage;

/// <summary>Identifies a value in a <see cref="ShardStore"/>. A string converts to a key with an empty name.</summary>
/// <param name="Key">The key that requests are routed by. It determines the shard.</param>
/// <param name="Name">Distinguishes several values of one key. They are always in the same shard.</param>
public readonly record struct StateKey(string Key, string Name = "") : IComparable<StateKey>
{
    public static implicit operator StateKey(string key) => new(key);

    /// <inheritdoc cref="RequestKey.Resolve"/>
    internal StateKey Resolve() => this with { Key = RequestKey.Resolve(Key) };

    public int CompareTo(StateKey other) =>
        string.CompareOrdinal(Key, other.Key) is not 0 and var order ? order : string.CompareOrdinal(Name, other.Name);

    public override string ToString() => Name is "" ? Key : $"{Key}/{Name}";
}
