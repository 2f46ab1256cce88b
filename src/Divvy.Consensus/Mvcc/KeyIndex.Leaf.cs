using System.Numerics;

namespace Divvy.Consensus.Mvcc;

/// <content>The leaves of the tree.</content>
internal sealed partial class KeyIndex
{
    private sealed class Leaf : Node
    {
        /// <summary>Packed keys are packed again when a split lets them leave out this many bytes more.</summary>
        private const int WorthwhileBytes = 8;

        /// <summary>In key order: a start in <see cref="packed"/>, or the complement of a place in <see cref="open"/>.
        /// </summary>
        private readonly int[] slots = new int[Fanout];

        /// <summary>Each history with its key once more, which saves a search a cache miss at each comparison.
        /// </summary>
        private (byte[] Key, KeyHistory History)[] open = [];

        /// <summary>A bit for each used place of <see cref="open"/>.</summary>
        private ulong used;

        /// <summary>Only appended to, or replaced: a paused walk still reads the key that it was at.</summary>
        private byte[] packed = [];

        private int end;
        private int liveBytes;
        private byte[] stem = [];

        public Leaf? Next { get; private set; }

        private Leaf? Previous { get; set; }

        public IndexEntry this[int position] =>
            slots[position] < 0 ? new(open[~slots[position]].History, default) : new(null, PackedAt(position));

        public bool Holds(int position, KeyHistory history) =>
            slots[position] < 0 && open[~slots[position]].History == history;

        /// <summary>The history of a key, to change it.</summary>
        public KeyHistory Open(int position)
        {
            var history = this[position].ToHistory();
            if (slots[position] < 0)
                return history;
            liveBytes -= PackedAt(position).Run.Length;
            slots[position] = Keep(history);
            if (liveBytes < end / 2)
                Compact(0);
            return history;
        }

        public void Pack(int position)
        {
            var history = this[position].ToHistory();
            if (stem.Length == 0)
                stem = history.Key;
            var run = PackedKey.Pack(history[0], stem, stackalloc byte[PackedKey.MaxBytes]);
            // Keys that arrive in order fill the last leaf at once.
            if (end + run.Length > packed.Length)
                Compact(run.Length + (Next is null ? (Fanout - Count) * run.Length : liveBytes / 4));
            Release(position);
            slots[position] = Append(run);
        }

        /// <summary>Where the key is, or would be.</summary>
        public bool Search(ReadOnlySpan<byte> key, out int position)
        {
            int low = 0, high = Count;
            while (low < high)
            {
                var middle = (low + high) >>> 1;
                var order = slots[middle] < 0
                    ? key.SequenceCompareTo(open[~slots[middle]].Key)
                    : PackedAt(middle).OrderOf(key);
                if (order == 0)
                {
                    position = middle;
                    return true;
                }
                if (order > 0)
                    low = middle + 1;
                else
                    high = middle;
            }
            position = low;
            return false;
        }

        public void InsertAt(int position, KeyHistory history)
        {
            Array.Copy(slots, position, slots, position + 1, Count - position);
            slots[position] = Keep(history);
            Count++;
        }

        /// <summary>Removes a key that is not packed.</summary>
        public void Remove(byte[] key)
        {
            Search(key, out var position);
            Release(position);
            Count--;
            Array.Copy(slots, position + 1, slots, position, Count - position);
        }

        public Leaf Split()
        {
            // Keys that arrive in order leave the left node nearly full instead of half empty.
            var keep = Next is null ? Fanout * 7 / 8 : Fanout / 2;
            var right = new Leaf { Next = Next, Previous = this, stem = stem, packed = packed };
            for (var position = keep; position < Count; position++)
            {
                var isOpen = slots[position] < 0;
                right.slots[right.Count++] = isOpen ? right.Keep(this[position].ToHistory()) : slots[position];
                if (isOpen)
                    Release(position);
                else
                    right.liveBytes += PackedAt(position).Run.Length;
            }
            (Count, liveBytes) = (keep, liveBytes - right.liveBytes);
            if (Next is not null)
                Next.Previous = right;
            Next = right;
            right.Separator = right[0].ToKey();
            Settle();
            right.Settle();
            return right;
        }

        public void Unlink()
        {
            if (Previous is not null)
                Previous.Next = Next;
            if (Next is not null)
                Next.Previous = Previous;
        }

        private PackedKey PackedAt(int position) => new(packed, slots[position], stem);

        /// <summary>Returns the history's slot.</summary>
        private int Keep(KeyHistory history)
        {
            var place = BitOperations.TrailingZeroCount(~used);
            if (place == open.Length)
                Array.Resize(ref open, Math.Max(2, 2 * place));
            (open[place], used) = ((history.Key, history), used | (1UL << place));
            return ~place;
        }

        private void Release(int position)
        {
            var place = ~slots[position];
            (open[place], used) = (default, used & ~(1UL << place));
            if (used == 0 && open.Length > 4)
                open = [];
        }

        /// <summary>Returns the run's slot.</summary>
        private int Append(ReadOnlySpan<byte> run)
        {
            run.CopyTo(packed.AsSpan(end));
            (end, liveBytes) = (end + run.Length, liveBytes + run.Length);
            return end - run.Length;
        }

        /// <summary>Moves the packed keys into a new array, and packs them again if there is a better stem.</summary>
        private void Compact(int moreBytes, byte[]? better = null)
        {
            var former = packed;
            var buffer = better is null ? [] : new byte[PackedKey.MaxBytes];
            packed = liveBytes + moreBytes == 0 ? [] : new byte[liveBytes + moreBytes];
            end = liveBytes = 0;
            foreach (ref var slot in slots.AsSpan(0, Count))
            {
                if (slot < 0)
                    continue;
                var key = new PackedKey(former, slot, stem);
                slot = Append(better is null ? key.Run : PackedKey.Pack(key.Unpack()[0], better, buffer));
            }
            stem = better ?? stem;
        }

        /// <summary>Gives a half of a split its own array.</summary>
        private void Settle()
        {
            if (stem.Length > 0)
            {
                var first = this[0].ToKey();
                var common = first.AsSpan().CommonPrefixLength(this[Count - 1].ToKey());
                // All keys then share less with the stem than with the first, so none grows.
                if (common >= first.AsSpan().CommonPrefixLength(stem) + WorthwhileBytes)
                    Compact(0, first);
            }
            Compact(0);
        }
    }
}
