using System.Buffers.Binary;
using Divvy.Consensus.Mvcc;
using Divvy.Consensus.Mvcc.Export;
using Divvy.Consensus.Mvcc.Watching;
using Divvy.Consensus.Packing;
using static Divvy.Consensus.Tests.Mvcc.Driver;

namespace Divvy.Consensus.Tests.Mvcc;

public sealed class ValueTableTests
{
    private const string Space = "/values/game/";

    private readonly Driver driver = new();
    private readonly long recordRevision;

    public ValueTableTests()
    {
        recordRevision = driver.Put("record", "owner");
        driver.Put("stamp", "1");
    }

    [Fact]
    public void Write_BehindTheFence_StoresTheBatchAndKeepsOnlyTheStampsHistory()
    {
        Move();

        Write("2", (1, "0:a"), (2, "0:b")).ShouldBeTrue();
        Write("3", (1, "7:c"), (2, null)).ShouldBeTrue();

        driver.Get(PathOf(1)).ShouldBe("7:c");
        driver.Get(PathOf(2)).ShouldBeNull();
        driver.Get("stamp").ShouldBe("3");
        driver.Store.RecordsByRevision().Select(record => Text(record.Key)).ShouldBe(["record", "stamp", "stamp", "stamp"]);
    }

    [Theory]
    [InlineData("the same stamp")]
    [InlineData("a later stamp")]
    [InlineData("no stamp")]
    [InlineData("another record")]
    [InlineData("no record")]
    public void Write_Fenced_ChangesNothing(string found)
    {
        Move();
        var revision = found switch
        {
            "the same stamp" => driver.Put("stamp", "2"),
            "a later stamp" => driver.Put("stamp", "3"),
            "no stamp" => driver.Delete("stamp"),
            "another record" => driver.Put("record", "owner"),
            _ => driver.Delete("record"),
        };

        Write("2", (1, "0:a")).ShouldBeFalse();

        driver.Get(PathOf(1)).ShouldBeNull();
        driver.Store.Revision.ShouldBe(revision);
    }

    [Fact]
    public void Write_BeforeAllValuesHaveMoved_IsRejected()
    {
        driver.Put(PathOf(1), "0:a");
        driver.Put(PathOf(2), "0:b");
        Write("2", (2, "0:c")).ShouldBeFalse();
        Move(maxKeys: 1);

        Write("2", (2, "0:c")).ShouldBeFalse();
        Move(maxKeys: 1);

        Write("2", (2, "0:c")).ShouldBeTrue();
    }

    [Fact]
    public void Read_AtARevisionBeforeAChangeOfValues_IsRejectedAsCompacted()
    {
        Move();
        Write("2", (1, "0:a"));
        var first = driver.Store.Revision;
        Write("3", (1, "0:b"));
        var second = driver.Store.Revision;
        driver.Put("other", "");

        var early = new RangeOperation(KeyRange.From(default)) { Revision = first };
        driver.Store.Range(early).Outcome.ShouldBe(MvccOutcome.Compacted);
        driver.Apply(new TxnOperation([], [early], [])).Outcome.ShouldBe(MvccOutcome.Compacted);
        driver.Store.Get(Bytes(PathOf(1)).Span, first, out _).ShouldBe(MvccOutcome.Compacted);
        driver.Get("stamp", first).ShouldBe("2");
        driver.Get(PathOf(1), second).ShouldBe("0:b");
    }

    [Fact]
    public void Put_OfAValueWithALease_IsRejected()
    {
        Move();
        driver.Apply(new LeaseGrantCommand(7, 60));

        driver.Apply(new PutOperation(Bytes(PathOf(1)), default) { Lease = 7 }).Outcome.ShouldBe(MvccOutcome.LeaseNotFound);
    }

    [Theory]
    [InlineData(Space, true)]
    [InlineData(Space + "0", true)]
    [InlineData("/values/other/", false)]
    [InlineData("/shards/", false)]
    [InlineData("/", true)]
    public void Watch_ThatReachesValues_IsRejected(string prefix, bool isRejected)
    {
        Move();
        var hub = new WatchHub(driver.Store, new WatchLimits());

        hub.OpenStream(TimeSpan.Zero).Create(new WatchSpec(Prefix(prefix)));

        hub.WatcherCount.ShouldBe(isRejected ? 0 : 1);
    }

    [Fact]
    public void ExportRangeAndHash_WhileValuesChange_ShowThemAsTheyWere()
    {
        Move();
        Write("2", [.. Enumerable.Range(0, 1000).Select(number => (number, (string?)"5:old"))]);
        var expectedExport = ExportOf(driver.Store, 100);
        var expectedHash = Finish(driver.Store.BeginHash());
        var export = driver.Store.BeginExport();
        var range = driver.Store.Begin(new RangeOperation(Prefix(Space)), maxKeys: 10);
        var hash = driver.Store.BeginHash();

        Write("3", [.. Enumerable.Range(0, 1500).Select(number => (number, number % 2 == 0 ? null : "6:new"))]);

        foreach (var chunk in expectedExport)
            export.Next(100).ToArray().ShouldBe(chunk);
        range.Step(int.MaxValue);
        range.Result().Records.Select(record => Text(record.Value)).ShouldBe(Enumerable.Repeat("5:old", 1000));
        Finish(hash).ShouldBe(expectedHash);
    }

    [Fact]
    public void Hash_OfStoresThatDifferInAValue_Differs()
    {
        Move();
        var before = Copy(driver.Store);
        Write("2", (1, "0:a"));
        var ofState = Finish(driver.Store.BeginHash());
        var ofKeys = Finish(driver.Store.BeginHashKv(0));

        driver.Store = before;
        Write("2", (1, "0:b"));

        Finish(driver.Store.BeginHash()).ShouldNotBe(ofState);
        Finish(driver.Store.BeginHashKv(0)).ShouldNotBe(ofKeys);
    }

    [Fact]
    public void HashAtARevision_AfterLaterChanges_IsTheSame_UnlessAValueIsDamaged()
    {
        Move();
        Write("2", (1, "0:a"), (2, "0:b"));
        driver.Compact(driver.Put("other", ""));
        Write("3", (2, "0:c"));
        var revision = driver.Store.Revision;
        var expected = Finish(driver.Store.BeginHashKv(revision));

        driver.Put(PathOf(3), "0:d");
        Write("4", (1, null), (2, "0:e"));
        driver.Delete(PathOf(3));

        Finish(driver.Store.BeginHashKv(revision)).ShouldBe(expected);
        Finish(Copy(driver.Store).BeginHashKv(revision)).ShouldBe(expected);
        driver.Store.Tables.All[0].Set(new byte[8], Bytes("0:damage"));
        Finish(driver.Store.BeginHashKv(revision)).ShouldNotBe(expected);
    }

    [Fact]
    public void Import_WithoutAFrameOfValuesOrItsEnd_IsRejected()
    {
        var frames = ExportWithValues();
        var first = frames.FindIndex(frame => frame[ExportFormat.PrefixBytes] == ExportFormat.End);
        for (var lost = first; lost < frames.Count; lost++)
            Should.Throw<InvalidDataException>(() => Import(frames.Where((_, index) => index != lost)), $"frame {lost}");
    }

    [Fact]
    public void Import_OfDamagedValuesWithAValidChecksum_FailsOnlyAsDamage()
    {
        var dice = new Random(1);
        var intact = ExportWithValues();
        var first = intact.FindIndex(frame => frame[ExportFormat.PrefixBytes] == ExportFormat.Table);
        var rejected = 0;
        for (var round = 0; round < 2000; round++)
        {
            var frames = intact.ConvertAll(frame => frame.ToArray());
            var frame = frames[dice.Next(first, frames.Count)];
            frame[dice.Next(ExportFormat.PrefixBytes, frame.Length)] = (byte)dice.Next(256);
            var checksum = new StateHash();
            checksum.AddRaw(frame.AsSpan(ExportFormat.PrefixBytes));
            BinaryPrimitives.WriteUInt32LittleEndian(frame.AsSpan(sizeof(int)), checksum.Value);

            var failure = Record.Exception(() => Import(frames));

            failure?.ShouldBeOfType<InvalidDataException>();
            rejected += failure is null ? 0 : 1;
        }

        rejected.ShouldBeGreaterThan(100);
    }

    private static string PathOf(int hash) => $"{Space}{hash:x16}/key/";

    private static MvccStore Import(IEnumerable<byte[]> frames)
    {
        var import = new MvccImport(new MvccOptions());
        foreach (var frame in frames)
            import.Consume(frame);
        return import.Finish();
    }

    private List<byte[]> ExportWithValues()
    {
        Move();
        Write("2", [.. Enumerable.Range(0, 10).Select(number => (number, (string?)"5:value"))]);
        return ExportOf(driver.Store, maxBytes: 100);
    }

    private void Move(int maxKeys = 100) => driver.Apply(new MoveValuesCommand(Bytes(Space), maxKeys));

    private bool Write(string stamp, params (int Hash, string? Content)[] values)
    {
        var keys = new TableKeys(Bytes(Space).ToArray());
        var changes = new (ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte>? Content)[values.Length];
        foreach (var (index, (hash, content)) in values.Index())
        {
            changes[index].Key = keys.FromEtcd(Bytes(PathOf(hash)).Span);
            if (content is not null)
                changes[index].Content = Bytes(content);
        }

        var write = new WriteValuesCommand(Bytes(Space), Bytes("record"), recordRevision, Bytes("stamp"), Bytes(stamp), changes);
        return ((TxnResult)driver.Apply(write)).Succeeded;
    }
}
