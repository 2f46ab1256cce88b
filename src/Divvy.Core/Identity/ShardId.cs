namespace Divvy.Core.Identity;

/// <summary>Identifies a shard within its namespace: 1 to 128 letters, digits, '-', '_', '.' or ':'. Compared
/// ordinally.</summary>
public readonly record struct ShardId(string Value) : IComparable<ShardId>
{
    public int CompareTo(ShardId other) => string.CompareOrdinal(Value, other.Value);

    public override string ToString() => Value;
}
