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
}
