namespace Divvy.Client.Etcd;

/// <summary>How a range is read. The default: all of it, at the current revision, linearizable, in key order.</summary>
public sealed record GetOptions
{
    public static readonly GetOptions Default = new();

    /// <summary>The maximum number of keys, or 0 for all. <see cref="RangeResult.More"/> shows whether more exist.
    /// </summary>
    public long Limit { get; init; }

    /// <summary>The revision to read at, or 0 for the current one.</summary>
    public long Revision { get; init; }

    /// <summary>Whether the member responds from its local state, which may be stale. Works without a leader.</summary>
    public bool Serializable { get; init; }

    /// <summary>Whether to omit the values.</summary>
    public bool KeysOnly { get; init; }

    /// <summary>Whether to omit the keys and return only <see cref="RangeResult.Count"/>.</summary>
    public bool CountOnly { get; init; }

    public EtcdSort SortBy { get; init; } = EtcdSort.Key;

    public bool Descending { get; init; }
}
