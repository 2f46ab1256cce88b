using System.Text;
using Divvy.Consensus.Mvcc;

namespace Divvy.Consensus.Tests.Mvcc;

public sealed class DueIndexTests
{
    private static readonly long[] times = [1, 2, 1_800_000_000_000, (1L << 48) - 2, (1L << 48) - 1, 1L << 48, long.MaxValue];

    [Fact]
    public void Pages_OfRangesThatCutACell_HaveEachValueOnce_AndOnlyTheLastIsShort()
    {
        var dice = new Random(1);
        var table = new ValueTable([1]);
        var values = Enumerable.Range(0, 500).Select(_ => (Ms: times[dice.Next(times.Length)], Hash: NextHash())).DistinctBy(one => one.Hash).Order().ToList();
        foreach (var (ms, hash) in values)
            table.Set(Convert.FromHexString($"{hash:x16}"), Encoding.ASCII.GetBytes($"{ms}:"));

        for (var round = 0; round < 300; round++)
        {
            ulong[] ends = [NextHash(), NextHash()];
            var untilMs = times[dice.Next(times.Length)];
            var size = dice.Next(1, 20);
            List<(long Ms, byte[] Key)> found = [];
            for (var pages = 0; found.Count == pages * size; pages++)
                found.AddRange(table.Due.Find((ends.Min(), ends.Max()), found.LastOrDefault(), untilMs, size));

            found.Select(one => (one.Ms, TableKeys.HashOf(one.Key)))
                .ShouldBe(values.Where(one => one.Ms <= untilMs && one.Hash >= ends.Min() && one.Hash <= ends.Max()));
        }

        ulong NextHash() => unchecked(((ulong)dice.Next(2) << 56) + ((ulong)dice.Next(2) << 40) + (ulong)dice.Next(-100, 100));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Pages_OfKeysWithManyValues_HaveEachOnceAndInOrder_WhileThoseComeAndGo(int seed)
    {
        var dice = new Random(seed);
        var table = new ValueTable([1]);
        ulong[] hashes = [5, 6, (1UL << 40) + 5, (1UL << 56) + 5];
        var values = new Dictionary<string, long>();

        for (var round = 0; round < 40; round++)
        {
            for (var change = 0; change < 800; change++)
                Change(isRemoval: dice.Next(10) < (round % 20 < 12 ? 1 : 9));
            ulong[] ends = [hashes[dice.Next(hashes.Length)], hashes[dice.Next(hashes.Length)]];
            var untilMs = times[dice.Next(times.Length)];
            var size = dice.Next(1, 200);
            List<(long Ms, byte[] Key)> found = [];
            for (var pages = 0; found.Count == pages * size; pages++)
                found.AddRange(table.Due.Find((ends.Min(), ends.Max()), found.LastOrDefault(), untilMs, size));

            var expected =
                from one in values
                let hash = Convert.ToUInt64(one.Key[..16], 16)
                where one.Value <= untilMs && hash >= ends.Min() && hash <= ends.Max()
                select (Ms: one.Value, one.Key);
            found.Select(one => (one.Ms, Convert.ToHexString(one.Key))).ShouldBe(expected.OrderBy(one => one.Ms).ThenBy(one => one.Key, StringComparer.Ordinal));
        }

        void Change(bool isRemoval)
        {
            var key = $"{hashes[dice.Next(hashes.Length)]:X16}{Convert.ToHexString(Encoding.ASCII.GetBytes($"account/receipt.{dice.Next(1200):x8}"))}";
            values.Remove(key);
            if (isRemoval)
            {
                table.Remove(Convert.FromHexString(key));
                return;
            }

            values[key] = times[dice.Next(times.Length)];
            table.Set(Convert.FromHexString(key), Encoding.ASCII.GetBytes($"{values[key]}:{dice.NextInt64()}{dice.NextInt64()}"));
        }
    }
}
