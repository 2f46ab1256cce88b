using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;

namespace Divvy.Client.Storage;

/// <summary>The keys that a shard has written lately. The next owner has loaded the shard in advance, and reads only
/// these again (R31). Reads no clock, sends nothing, not thread-safe.</summary>
/// <param name="claimed">The sequence number of the shard's claim.</param>
internal sealed class RecentWrites(long claimed)
{
    /// <summary>A key is remembered for at least this many ticks, unless <see cref="MaxKeys"/> others follow.</summary>
    private const int MinTicks = 30;

    private const int MaxKeys = 32_768;

    /// <summary>The next owner then probably has a table too, and loads nothing in advance.</summary>
    private const int MaxKeysBesideTable = 2048;

    private Period newer = new(claimed);
    private Period older = new(claimed);
    private bool listsParts = true;
    private int ticks;

    public void Add(ChangeSet written, long sequence, bool hasTable)
    {
        listsParts &= !hasTable;
        foreach (var (key, _) in written)
        {
            newer.Keys[key.Key] = sequence;
            if (listsParts && Bookkeeping.IsLoadedAlone(key.Name))
                newer.Parts[key] = sequence;
        }

        if (newer.Keys.Count + newer.Parts.Count >= (hasTable ? MaxKeysBesideTable : MaxKeys))
            Rotate(sequence);
    }

    /// <param name="sequence">That of the last write.</param>
    public void Tick(long sequence)
    {
        if (++ticks >= MinTicks)
            Rotate(sequence);
    }

    public void AddTo(StoreNote note)
    {
        note.WrittenAfter = older.After;
        foreach (var (key, sequence) in older.Keys.Where(one => !newer.Keys.ContainsKey(one.Key)).Concat(newer.Keys))
        {
            note.Keys.Add(key);
            note.Sequences.Add(sequence);
        }

        note.ListsParts = listsParts;
        foreach (var (part, sequence) in older.Parts.Concat(newer.Parts))
            note.Parts.Add(new WrittenPart { Key = part.Key, Name = part.Name, Sequence = sequence });
    }

    /// <summary>The values that are loaded alone, and that were written after a stamp; null: the note does not say.
    /// </summary>
    public static List<StateKey>? PartsAfter(StoreNote? note, WriteStamp from) => note is { ListsParts: true }
        ? [.. note.Parts.Where(one => one.Sequence > from.Sequence).Select(one => new StateKey(one.Key, one.Name))]
        : null;

    /// <summary>The keys that were written between two stamps; null: the note does not say.</summary>
    public static List<string>? Between(StoreNote? note, WriteStamp from, WriteStamp to) =>
        from == to ? []
        : note?.Last is { } last && to == new WriteStamp(last.Generation, last.Sequence) && to.Includes(from)
            && note.WrittenAfter <= from.Sequence && note.Keys.Count == note.Sequences.Count
            ? [.. note.Keys.Where((_, index) => note.Sequences[index] > from.Sequence)]
        : null;

    private void Rotate(long sequence) => (older, newer, ticks) = (newer, new(sequence), 0);

    /// <summary>The last sequence number of each key that was written after a sequence number.</summary>
    private sealed record Period(long After)
    {
        public Dictionary<string, long> Keys { get; } = [];

        /// <summary>The same for their values that are loaded alone, of which a key can have millions.</summary>
        public Dictionary<StateKey, long> Parts { get; } = [];
    }
}
