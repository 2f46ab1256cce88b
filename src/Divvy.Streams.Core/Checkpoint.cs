using System.Numerics;

namespace Divvy.Core.Streams;

/// <summary>How far a shard has been processed: up to and including one record, or an initial position. The text forms
/// are those of the Java KCL's lease table (attribute <c>checkpoint</c>).</summary>
/// <param name="SequenceNumber">A record's decimal sequence number, or one of this type's special values.</param>
/// <param name="SubSequenceNumber">The zero-based index of the user record within an aggregate; 0 if it is not
/// aggregated. -1 means that nothing of the record was processed and reading starts at it.</param>
public readonly record struct Checkpoint(string SequenceNumber, long SubSequenceNumber = 0)
{
    /// <summary>Nothing was processed; start at the oldest retained record.</summary>
    public static Checkpoint TrimHorizon { get; } = new("TRIM_HORIZON");

    /// <summary>Nothing was processed; start after the newest record.</summary>
    public static Checkpoint Latest { get; } = new("LATEST");

    /// <summary>Nothing was processed; start at the first record at or after the configured time.</summary>
    public static Checkpoint AtTimestamp { get; } = new("AT_TIMESTAMP");

    /// <summary>Everything was processed and the shard is closed: nothing will follow.</summary>
    public static Checkpoint ShardEnd { get; } = new("SHARD_END");

    /// <summary>Whether the shard is finished.</summary>
    public bool IsShardEnd => SequenceNumber == ShardEnd.SequenceNumber;

    /// <summary>Whether this refers to a record rather than an initial position or the shard's end.</summary>
    public bool IsRecord => SequenceNumber is { Length: > 0 } && char.IsAsciiDigit(SequenceNumber[0]);

    /// <summary>Whether this checkpoint precedes <paramref name="later"/>. An initial position precedes every record,
    /// and the shard's end follows all records. Two initial positions are unordered.</summary>
    public bool IsBefore(Checkpoint later)
    {
        if (!IsRecord || !later.IsRecord)
            return Rank < later.Rank;
        var order = BigInteger.Parse(SequenceNumber, null).CompareTo(BigInteger.Parse(later.SequenceNumber, null));
        return order != 0 ? order < 0 : SubSequenceNumber < later.SubSequenceNumber;
    }

    /// <summary>Returns the sequence number, and the sub-sequence number if there is one.</summary>
    public override string ToString() =>
        SubSequenceNumber == 0 ? SequenceNumber : $"{SequenceNumber}/{SubSequenceNumber}";

    private int Rank => IsShardEnd ? 2 : IsRecord ? 1 : 0;
}
