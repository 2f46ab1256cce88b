using Divvy.Consensus.Mvcc;

namespace Divvy.Consensus.Tests.Mvcc;

[Trait("Category", "Slow")]
public sealed class PackedKeyTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Store_WithPackedKeys_ReadsLikeOneThatIsNeverCompacted(int seed)
    {
        var (dice, packed, plain) = (new Random(seed), new Driver(), new Driver());
        string[] stems = ["a", "a/long/common/start/", "a/long/common/start/and/more/", new('z', 252)];
        for (var step = 1; step <= 6000; step++)
        {
            var key = Driver.Bytes(NewKey());
            MvccCommand command = dice.Next(20) switch
            {
                0 => new DeleteRangeOperation(KeyRange.Interval(key, (byte[])[.. key.Span, (byte)'3'])),
                1 => new DeleteRangeOperation(KeyRange.Single(key)),
                var kind => new PutOperation(key, Driver.Bytes(new('v', kind == 2 ? 1025 : kind))),
            };
            packed.Apply(command).Revision.ShouldBe(plain.Apply(command).Revision);
            if (step % 100 != 0)
                continue;
            packed.Compact(packed.Store.Revision - dice.Next(20));
            packed.Store = step % 1000 == 0 ? Driver.Copy(packed.Store) : packed.Store;
            var range = new RangeOperation(KeyRange.Interval(Driver.Bytes(NewKey()), Driver.Bytes(NewKey()))) { Limit = dice.Next(9) };
            Read(packed, range).ShouldBe(Read(plain, range));
        }

        Read(packed, new(KeyRange.From(default))).ShouldBe(Read(plain, new(KeyRange.From(default))));
        packed.Store.Statistics().BytesInUse.ShouldBe(plain.Store.Statistics().BytesInUse);

        string NewKey() => $"{stems[dice.Next(stems.Length)]}{dice.Next(1500)}";
    }

    [Fact]
    public void Key_OlderThanTheCompaction_KeepsNoRecordAlive()
    {
        var driver = new Driver();
        var record = Put(driver);
        driver.Compact(driver.Put("other", ""));

        GC.Collect();

        record.IsAlive.ShouldBeFalse();
        driver.Get("key").ShouldBe("value");

        [System.Runtime.CompilerServices.MethodImpl(System.Runtime.CompilerServices.MethodImplOptions.NoInlining)]
        static WeakReference Put(Driver driver)
        {
            driver.Put("key", "value");
            return new(driver.Store.LastChanges[0]);
        }
    }

    private static string Read(Driver driver, RangeOperation range)
    {
        var result = driver.Store.Range(range);
        return $"{result.Count} " + string.Join(' ', result.Records.Select(
            one => (Driver.Text(one.Key), one.Value.Length, one.CreateRevision, one.ModRevision, one.Version)));
    }
}
