using System.Text;
using Divvy.Consensus.Packing;

namespace Divvy.Consensus.Tests.Packing;

public sealed class PackedMapTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Changes_AtRandom_AreThoseOfASortedDictionary_AndPausedWalksSeeNone(int seed)
    {
        var dice = new Random(seed);
        var map = new PackedMap();
        var model = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var paused = new Queue<(PackedWalk Walk, List<KeyValuePair<string, string>> Expected)>();
        for (var step = 0; step < 20_000; step++)
        {
            var key = KeyOf(dice.Next(2000));

            // Phases of growth and of shrinking, so that leaves split and merge.
            if (dice.Next(100) < (step / 4000 % 2 == 0 ? 85 : 5))
            {
                model[key] = new string((char)('a' + (step % 26)), dice.GetItems([0, 1, 9, 9, 9, 40, 1022, 1023, 5000], 1)[0]);
                map.Set(Bytes(key), Bytes(model[key]));
            }
            else
            {
                model.Remove(key);
                map.Remove(Bytes(key));
            }

            var other = KeyOf(dice.Next(2000));
            (map.TryGet(Bytes(other), out var value) ? Encoding.ASCII.GetString(value.Span) : null).ShouldBe(model.GetValueOrDefault(other));
            if (step % 200 != 0)
                continue;

            var between = model.Where(entry => string.CompareOrdinal(entry.Key, key) >= 0 && string.CompareOrdinal(entry.Key, other) < 0);
            paused.Enqueue((map.Walk(Bytes(key), Bytes(other)), [.. between]));
            if (paused.Count > 3 && paused.Dequeue() is var (walk, expected))
                Read(walk).ShouldBe(expected);
        }

        Read(map.Walk([], null)).ShouldBe(model);
    }

    [Fact]
    public void Leaves_AfterRandomAdditionsAndDeletions_AreMostlyFull()
    {
        const int EntryBytes = 64;
        var dice = new Random(1);
        var map = new PackedMap();
        var keys = Enumerable.Range(0, 200_000).Select(_ => BitConverter.GetBytes(dice.NextInt64())).ToList();

        keys.ForEach(key => map.Set(key, (byte[])[.. key, .. new byte[44]]));
        (100L * 200_000 * EntryBytes / map.Bytes).ShouldBeGreaterThanOrEqualTo(80);

        var paused = map.Walk([], null);
        keys[..100_000].ForEach(key => map.Remove(key));
        var intact = 0;
        map.Visit([], null, (key, value) => value.Span.StartsWith(key) && ++intact > 0);
        while (paused.MoveNext() && paused.Value.Span.StartsWith(paused.Key))
            intact++;
        intact.ShouldBe(300_000);
        (100L * 100_000 * EntryBytes / map.Bytes).ShouldBeGreaterThanOrEqualTo(66);
    }

    [Theory]
    [InlineData(1, 20, false)]
    [InlineData(2, 500, false)]
    [InlineData(3, 20, true)]
    [InlineData(4, 2000, true)]
    public void Walks_ThatMoveBetweenChanges_SeeNone(int seed, int keys, bool compresses)
    {
        var dice = new Random(seed);
        var map = new PackedMap(compresses ? new() : null);
        var model = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var walks = new (PackedWalk Walk, Queue<KeyValuePair<string, string>> Expected)?[4];
        for (var step = 1; step <= 30_000; step++)
        {
            Change(step);
            ref var open = ref walks[dice.Next(walks.Length)];
            var (walk, expected) = open ??= Begin(NextKey(), dice.Next(2) == 0 ? null : NextKey());
            for (var moves = dice.Next(4); moves > 0 && open is not null; moves--)
            {
                walk.MoveNext().ShouldBe(expected.Count > 0);
                map.TryGet(Bytes(NextKey()), out _);
                if (expected.TryDequeue(out var entry))
                    (Encoding.ASCII.GetString(walk.Key), Encoding.ASCII.GetString(walk.Value.Span)).ShouldBe((entry.Key, entry.Value));
                else
                    open = null;
            }
        }

        string NextKey() => $"{KeyOf(dice.Next(keys))}/a-common-name";

        (PackedWalk, Queue<KeyValuePair<string, string>>) Begin(string first, string? end)
        {
            var between = model.Where(one => string.CompareOrdinal(one.Key, first) >= 0 && string.CompareOrdinal(one.Key, end ?? "~") < 0);
            return (map.Walk(Bytes(first), end is null ? null : Bytes(end)), new(between));
        }

        void Change(int step)
        {
            var key = NextKey();
            if (step % 7000 == 0)
            {
                model.Clear();
                map.Clear();
            }
            else if (dice.Next(100) < (step / 1500 % 2 == 0 ? 85 : 20))
            {
                model[key] = $"{step}".PadRight(dice.GetItems([0, 40, 40, 200, 1022, 1023], 1)[0], (char)('g' + (step / 3000)));
                map.Set(Bytes(key), Bytes(model[key]));
            }
            else
            {
                model.Remove(key);
                map.Remove(Bytes(key));
            }
        }
    }

    [Fact]
    public void ScatteredWrites_DuringAWalk_DoNotCopyTheirLeaves()
    {
        var map = new PackedMap();
        var keys = Enumerable.Range(0, 50_000).Select(number => Bytes($"{number:D8}")).ToList();
        keys.ForEach(key => map.Set(key, new byte[100]));
        var changed = Enumerable.Repeat((byte)1, 100).ToArray();
        var bytes = map.Bytes;
        var walk = map.Walk([], null);

        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var index = 0; index < keys.Count; index += 30)
            map.Set(keys[index], changed);

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(bytes / 10);
        Read(walk).Count(entry => entry.Value[0] == 0).ShouldBe(keys.Count);
    }

    [Fact]
    public void WritesJustAheadOfAWalk_ReuseTheMemoryOfThoseThatItHasPassed()
    {
        var map = new PackedMap();
        var keys = Enumerable.Range(0, 50_000).Select(number => System.Text.Encoding.ASCII.GetBytes($"{number:D8}")).ToList();
        keys.ForEach(key => map.Set(key, new byte[100]));
        var changed = Enumerable.Repeat((byte)1, 100).ToArray();
        var bytes = map.Bytes;
        var walk = map.Walk([], null);
        var unchanged = 0;

        var before = GC.GetAllocatedBytesForCurrentThread();
        foreach (var key in keys)
        {
            map.Set(key, changed);
            unchanged += walk.MoveNext() && walk.Value.Span[0] == 0 ? 1 : 0;
        }

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(bytes / 10);
        unchanged.ShouldBe(keys.Count);
    }

    [Fact]
    public void Overwrite_AfterAWalkHasEnded_AllocatesNothing()
    {
        var map = new PackedMap();
        var keys = Enumerable.Range(0, 1000).Select(number => Bytes($"{number:d4}")).ToList();
        keys.ForEach(key => map.Set(key, key));
        Read(map.Walk([], keys[500])).Count.ShouldBe(500);
        map.Walk([], null).Release();

        var before = GC.GetAllocatedBytesForCurrentThread();
        foreach (var key in keys)
            map.Set(key, keys[0]);

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBe(0);
    }

    /// <summary>Some keys are larger than a leaf.</summary>
    private static string KeyOf(int number) => $"{number}" + new string('k', number % 97 == 0 ? 6000 : 0);

    private static byte[] Bytes(string text) => Encoding.ASCII.GetBytes(text);

    private static List<KeyValuePair<string, string>> Read(PackedWalk walk)
    {
        List<KeyValuePair<string, string>> entries = [];
        while (walk.MoveNext())
            entries.Add(new(Encoding.ASCII.GetString(walk.Key), Encoding.ASCII.GetString(walk.Value.Span)));
        return entries;
    }
}
