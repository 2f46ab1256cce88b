using Divvy.Consensus.Mvcc;
using static Divvy.Consensus.Tests.Mvcc.Driver;

namespace Divvy.Consensus.Tests.Mvcc;

/// <summary>A store whose values move into tables gives the same responses as one that keeps them as keys.</summary>
public sealed class ValueTableModelTests
{
    private static readonly string[] prefixes = ["/values/b/", "/values/a/"];
    private static readonly string[] starts = [.. prefixes, .. prefixes, "/values/", "/values/a", "/z"];

    private static readonly string[] hashes =
    [
        "0000000000000000", "00000000000000ff", "0100000000000000", "09ffffffffffffff", "0a00000000000000", "7fffffffffffffff",
        "ffffffffffffffff",
    ];

    private static readonly string[] foreign = ["", "0", "0:", "0A", "0g", "09g", "f~", "fffffffffffffffg", "!"];
    private static readonly string[] ends = ["/", "/k/", "/k/", "/k/n", "/k/n", "/l/", "/l/", "", "!", "0"];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Operations_BeforeDuringAndAfterTheMove_HaveTheResultsOfKeys(int seed)
    {
        var dice = new Random(seed);
        var plain = new Driver();
        var tabled = new Driver();
        for (var step = 0; step < 1500; step++)
        {
            if (step > 300 && dice.Next(15) == 0)
                tabled.Apply(new MoveValuesCommand(Bytes(Pick(dice, prefixes)), MaxKeys: 3));
            if (dice.Next(100) == 0)
                tabled.Compact(tabled.Put("compacted", ""));
            if (dice.Next(100) == 0)
                tabled.Store = Reloaded(tabled.Store);
            tabled.Delete("compacted");

            var operation = NextOperation(dice);
            Describe(tabled.Apply(operation)).ShouldBe(Describe(plain.Apply(operation)), $"step {step}");
            tabled.Store.Statistics().Keys.ShouldBe(plain.Store.Statistics().Keys);
            tabled.Store.Statistics().BytesInUse.ShouldBe(plain.Store.Statistics().BytesInUse - tabled.Store.Tables.All.Sum(DiscountOf));
            if (step % 20 == 0)
                CheckDueIndex(dice, tabled.Store, plain.Store);
        }

        tabled.Store.Tables.All.Select(table => table.IsComplete).ShouldBe([true, true]);
        tabled.Store.DissolveTables();
        tabled.Store.Tables.All.ShouldBeEmpty();
        var all = new RangeOperation(KeyRange.From(default));
        Describe(Copy(tabled.Store).Range(all)).ShouldBe(Describe(plain.Store.Range(all)));
    }

    private static MvccStore Reloaded(MvccStore store)
    {
        var copy = Copy(store);
        Finish(copy.BeginHash()).ShouldBe(Finish(store.BeginHash()));
        ExportOf(copy, 100).ShouldBe(ExportOf(store, 100));
        return copy;
    }

    /// <summary>A small value with a time counts neither the prefix nor most of the overhead of a key.</summary>
    private static int DiscountOf(ValueTable table)
    {
        var count = 0;
        for (var walk = table.Walk([], null); walk.MoveNext();)
            count += walk.Value.Span[0] != '0' && walk.Key.Length + walk.Value.Length <= 512 ? 1 : 0;
        return count * (table.Keys.Prefix.Length + 103);
    }

    private static void CheckDueIndex(Random dice, MvccStore tabled, MvccStore plain)
    {
        foreach (var table in tabled.Tables.All.Where(table => table.IsComplete))
        {
            var bounds = dice.GetItems(hashes, 2).Select(hash => Convert.ToUInt64(hash, 16)).Order().ToArray();
            var afterMs = dice.Next(3);
            var untilMs = dice.Next(2) == 0 ? long.MaxValue : afterMs + dice.Next(4);
            var expected =
                from record in plain.Range(new RangeOperation(Prefix(Text(table.Keys.Prefix)))).Records
                let key = table.Keys.FromEtcd(record.Key.Span)
                let ms = long.Parse(Text(record.Value)[..1], null)
                where key is not null && ms > afterMs && ms <= untilMs
                where TableKeys.HashOf(key) >= bounds[0] && TableKeys.HashOf(key) <= bounds[1]
                orderby ms
                select $"{ms} {Text(record.Key)}";

            List<string> found = [];
            (long Ms, byte[]? Key) after = (afterMs, null);
            while (table.Due.Find((bounds[0], bounds[1]), after, untilMs, count: 2) is { Count: > 0 } page)
            {
                found.AddRange(page.Select(due => $"{due.Ms} {Text(table.Keys.ToEtcd(due.Key))}"));
                after = page[^1];
            }

            found.ShouldBe(expected);
        }
    }

    private static MvccOperation NextOperation(Random dice) => dice.Next(100) switch
    {
        < 50 => new PutOperation(NextKey(dice), NextContent(dice)) { PreviousRecord = true },
        < 53 => new PutOperation(NextKey(dice), default) { IgnoreValue = true },
        < 60 => new DeleteRangeOperation(KeyRange.Single(NextKey(dice))) { PreviousRecords = true },
        < 61 => new DeleteRangeOperation(NextRange(dice)) { PreviousRecords = true },
        < 75 => new TxnOperation(
            [new TxnCompare(NextRange(dice), CompareTarget.Value, CompareRelation.Less) { Value = NextContent(dice) }],
            [new PutOperation(NextKey(dice), NextContent(dice)), new RangeOperation(NextRange(dice))],
            []),
        _ => new RangeOperation(NextRange(dice))
        {
            Limit = dice.Next(5),
            CountOnly = dice.Next(8) == 0,
            Order = Pick(dice, [SortOrder.None, SortOrder.None, SortOrder.Descend]),
        },
    };

    private static KeyRange NextRange(Random dice) => dice.Next(6) switch
    {
        0 => KeyRange.From(NextKey(dice)),
        1 => KeyRange.Single(NextKey(dice)),
        2 => Prefix(Pick(dice, starts)),
        _ => KeyRange.Interval(NextKey(dice), NextKey(dice)),
    };

    private static ReadOnlyMemory<byte> NextKey(Random dice) =>
        Bytes(Pick(dice, starts) + (dice.Next(6) == 0 ? Pick(dice, foreign) : Pick(dice, hashes) + Pick(dice, ends)));

    private static ReadOnlyMemory<byte> NextContent(Random dice) =>
        Bytes($"{dice.Next(6)}:{dice.Next(100)}{new string('x', Pick(dice, [0, 0, 0, 200, 1100]))}");

    private static T Pick<T>(Random dice, T[] choices) => choices[dice.Next(choices.Length)];

    private static string Describe(MvccResult result) => result switch
    {
        RangeResult range => $"{range.Outcome} {range.Count} {range.More} {Describe(range.Records)}",
        PutResult put => Describe(put.Previous is null ? [] : [put.Previous]),
        DeleteRangeResult delete => $"{delete.Deleted} {Describe(delete.Previous)}",
        TxnResult txn => $"{txn.Succeeded} {string.Join(" | ", txn.Results.Select(Describe))}",
        _ => $"{result.Outcome}",
    };

    private static string Describe(IReadOnlyList<KeyRecord> records) =>
        string.Join(' ', records.Select(record => $"{Text(record.Key)}={Text(record.Value)}"));
}
