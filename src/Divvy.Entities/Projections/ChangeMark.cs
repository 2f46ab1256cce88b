using System.Buffers.Binary;
using Divvy.Client.Storage;

namespace Divvy.Entities.Projections;

/// <summary>The stored value that says that a projection may lack an entity's latest state (E18 in
/// docs/design/entities.md). It is written with the first of a run of changes, and not with each.</summary>
/// <remarks>It also reserves a block of versions for the owner that has written it. That owner numbers its batches, and
/// gives a state the version of the batch that has read it. The next mark begins above the block, so versions rise
/// across owners and deletions whatever their clocks say. Blocks follow the clock, so they also rise after a mark has
/// expired, and after a restore or an import.</remarks>
/// <param name="FirstVersion">The first version of its block.</param>
/// <param name="Writer">A random number of the owner, which is new whenever a shard is opened.</param>
/// <param name="FirstBatch">The number of the owner's batch that has the first version.</param>
internal readonly record struct ChangeMark(long FirstVersion, long Writer, long FirstBatch)
{
    /// <summary>About a tenth of a second in ticks.</summary>
    public const long BlockSize = 1 << 20;

    private const int Bytes = 3 * sizeof(long);

    /// <summary>How long a cleared mark protects against clocks that differ.</summary>
    private const long KeptMs = 24 * 60 * 60 * 1000;

    /// <summary>The version of a batch; null: the writer must write a new mark first.</summary>
    public static long? VersionOf(StoredValue? stored, long writer, long batch)
    {
        if (!IsDue(stored) || Read(stored) is not { } mark || mark.Writer != writer)
            return null;
        var offset = batch - mark.FirstBatch;
        return offset is >= 0 and < BlockSize ? mark.FirstVersion + offset : null;
    }

    /// <summary>Adds a mark to a transaction, unless the writer's own is there and has versions left.</summary>
    public static void Ensure(ShardTransaction transaction, StateKey key, long writer, long batch, DateTimeOffset now)
    {
        var stored = transaction.Find(key);
        if (VersionOf(stored, writer, batch) is not null)
            return;
        var first = Math.Max(now.UtcTicks, (Read(stored)?.FirstVersion + BlockSize).GetValueOrDefault());
        var mark = new ChangeMark(first, writer, batch);
        transaction.Store(key, StoredValue.Due(mark.ToBytes(), now.ToUnixTimeMilliseconds()));
    }

    /// <summary>Makes a mark no longer due.</summary>
    public static void Clear(ShardTransaction transaction, StateKey key, long nowMs)
    {
        if (transaction.Find(key) is not { } stored || !IsDue(stored))
            return;
        var firstTicks = (Read(stored)?.FirstVersion).GetValueOrDefault();
        var firstMs = (firstTicks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerMillisecond;
        transaction.Store(key, stored with { ExpiresMs = Math.Max(nowMs, firstMs) + KeptMs });
    }

    public static bool IsDue(StoredValue? stored) => stored?.DueMs is not null;

    private static ChangeMark? Read(StoredValue? stored)
    {
        if (stored is not { Memory.Length: >= Bytes })
            return null;
        var bytes = stored.Memory.Span;
        return new(
            BinaryPrimitives.ReadInt64BigEndian(bytes),
            BinaryPrimitives.ReadInt64BigEndian(bytes[sizeof(long)..]),
            BinaryPrimitives.ReadInt64BigEndian(bytes[(2 * sizeof(long))..]));
    }

    private byte[] ToBytes()
    {
        var bytes = new byte[Bytes];
        BinaryPrimitives.WriteInt64BigEndian(bytes, FirstVersion);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(sizeof(long)), Writer);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(2 * sizeof(long)), FirstBatch);
        return bytes;
    }
}
