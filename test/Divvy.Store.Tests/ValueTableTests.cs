using System.Text;
using Divvy.Consensus.Mvcc;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Store.Commands;
using Divvy.Store.Recovery;
using Divvy.Store.Snapshots;
using Divvy.Store.Tests.Conformance;
using Divvy.TestKit;
using Divvy.TestKit.Stores;

namespace Divvy.Store.Tests;

/// <summary>Value tables in members with a log and snapshots on a real disk.</summary>
public sealed class ValueTableTests : IDisposable
{
    private const string Space = "/values/game/";
    private const int Count = 10;

    private readonly TempDirectory folder = new();

    private static IEnumerable<string> Expected => Enumerable.Range(0, Count).Select(number => $"{PathOf(number)}={number}:value");

    public void Dispose() => folder.Dispose();

    [Fact]
    public async Task Move_UntilEveryMemberIsUpgradedAndUp_DoesNotBegin()
    {
        var isUpgraded = false;
        await using var cluster = await ServedCluster.StartAsync(
            change: options => options with { OffersValueTables = () => options.Name != "n3" || Volatile.Read(ref isUpgraded) });
        var tables = cluster.Members[0].Store.CreateValueTables();

        (await tables.TryMoveAsync(Space, 1)).ShouldBeNull();
        (await cluster.Members[2].Store.CreateValueTables().TryMoveAsync(Space, 1)).ShouldBeNull();

        Volatile.Write(ref isUpgraded, true);
        var absent = new MemberAddRequest { PeerURLs = { StoreCluster.NewPeerUrl() }, IsLearner = true };
        var added = await cluster.Members[1].Channel.UnaryAsync(EtcdMethods.MemberAdd, absent);
        (await tables.TryMoveAsync(Space, 1)).ShouldBeNull();
        tables.IsComplete(Space).ShouldBeFalse();

        await cluster.Members[1].Channel.UnaryAsync(EtcdMethods.MemberRemove, new MemberRemoveRequest { ID = added.Member.ID });
        await MoveAllAsync(tables);
    }

    [Fact]
    public async Task Values_MovedAndWritten_AreTheSameOnEveryMember_AlsoOnOneThatJoins()
    {
        await using var cluster = await ServedCluster.StartAsync();
        var api = new Api(cluster.Members[0].Channel);
        await PutValuesAsync(api);
        var record = await api.PutAsync("record", "");
        await api.PutAsync("stamp", "1");
        var tables = cluster.Members[1].Store.CreateValueTables();
        await MoveAllAsync(tables);

        var large = "99:" + new string('x', 5000);
        byte[] key = [.. new byte[7], 0xff, .. "key/"u8];
        var write = new TableWrite(
            Encoding.ASCII.GetBytes(Space), [.. "record"u8], record, [.. "stamp"u8], "2"u8.ToArray(), [(key, Encoding.ASCII.GetBytes(large))]);
        (await tables.TryWriteAsync(write)).ShouldNotBeNull();
        (await tables.TryWriteAsync(write)).ShouldBeNull();
        var learner = await cluster.AddLearnerAsync("n4");
        await learner.Store.Ready.WaitAsync(Eventually.Patience);
        await cluster.PromoteAsync(learner.Store.MemberId);

        foreach (var member in cluster.Members)
        {
            await Eventually.Until(() => member.Store.RaftView.Membership.Voters.Count == 4, "four voters");
            (await ReadAsync(new Api(member.Channel))).ShouldBe([.. Expected, $"{PathOf(0xff)}={large}"]);
            var due = member.Store.CreateValueTables().FindDue(Space, (0, ulong.MaxValue), (7, null), untilMs: 99, count: 10);
            due.Select(one => one.Ms).ShouldBe([8, 9, 99]);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Move_InterruptedByARestart_ResumesFromTheLogOrTheSnapshot(bool hasSnapshot)
    {
        await using (var first = await OpenAsync("data"))
        {
            await PutValuesAsync(new Api(first.Channel));
            (await first.Store.CreateValueTables().TryMoveAsync(Space, 4)).ShouldNotBeNull().Count.ShouldBe(4);
            if (hasSnapshot)
                await first.Channel.UnaryAsync(EtcdMethods.Defragment, new DefragmentRequest());
        }

        await using var second = await OpenAsync("data");
        var tables = second.Store.CreateValueTables();
        (await ReadAsync(new Api(second.Channel))).ShouldBe(Expected);
        tables.IsComplete(Space).ShouldBeFalse();

        (await tables.TryMoveAsync(Space, 100)).ShouldNotBeNull().Count.ShouldBe(Count - 4);

        tables.IsComplete(Space).ShouldBeTrue();
        (await ReadAsync(new Api(second.Channel))).ShouldBe(Expected);
    }

    [Fact]
    public async Task Backup_WithATable_HasANewFormat_AndIsRestoredAndExportedWhole()
    {
        var backup = folder.File("backup.db");
        await using (var host = await OpenAsync("data"))
        {
            await PutValuesAsync(new Api(host.Channel));
            FormatOf(await SnapshotAsync(host)).ShouldBe(1);
            await MoveAllAsync(host.Store.CreateValueTables());
            File.Copy(await SnapshotAsync(host), backup);
        }

        FormatOf(backup).ShouldBe(2);
        StoreRecovery.Inspect(backup).Keys.ShouldBe(Count);
        var forEtcd = folder.File("etcd.db");
        Backups.Export(backup, forEtcd, new Dictionary<string, string>(), progress: null).Keys.ShouldBe(Count);
        foreach (var source in (string[])[backup, forEtcd])
        {
            StoreRecovery.Restore(source, new EmbeddedStoreOptions { DataDirectory = $"{source}.data" }, bumpRevision: 1000);
            await using var restored = await OpenAsync($"{Path.GetFileName(source)}.data");
            (await ReadAsync(new Api(restored.Channel))).ShouldBe(Expected);
        }
    }

    [Fact]
    public void Command_DamagedAtRandom_IsRejectedOrCanBeApplied()
    {
        var dice = new Random(1);
        var prefix = Encoding.ASCII.GetBytes(Space);
        var move = new MoveValuesCommand(prefix, 5);
        var write = new WriteValuesCommand(
            prefix, "r"u8.ToArray(), 2, "s"u8.ToArray(), "2"u8.ToArray(), [(new byte[9], "5:a"u8.ToArray()), (new byte[8], null)]);
        var rejected = 0;
        for (var round = 0; round < 5000; round++)
        {
            var store = new MvccStore(new MvccOptions());
            store.Apply(1, new PutOperation(write.RecordKey, default));
            store.Apply(2, new PutOperation(write.StampKey, default));
            store.Apply(3, move);
            var bytes = CommandCodec.Encode(new LogCommand(1, new(1), null, round % 5 == 0 ? move : write));

            // The kind of the command is the last byte of its head.
            const int HeadBytes = 19;
            bytes[dice.Next(HeadBytes, bytes.Length)] = (byte)dice.Next(12);
            var failure = Record.Exception(() => store.Apply(4, (MvccCommand)CommandCodec.Decode(bytes).Command));

            failure?.ShouldBeOfType<InvalidDataException>();
            rejected += failure is null ? 0 : 1;
        }

        rejected.ShouldBeInRange(100, 4900);
    }

    [Fact]
    public async Task RevisionsOfValues_InAFilterOrACompare_AreRejected()
    {
        await using var host = await OpenAsync("data");
        var api = new Api(host.Channel);
        await PutValuesAsync(api);
        await MoveAllAsync(host.Store.CreateValueTables());
        var changed = Api.NewPrefix("/");
        changed.MinModRevision = 2;
        var compare = new Compare { Key = Api.Bytes(PathOf(1)), Target = Compare.Types.CompareTarget.Mod, ModRevision = 1 };
        var txn = new TxnRequest { Success = { new RequestOp { RequestTxn = new TxnRequest { Compare = { compare } } } } };

        (await Eventually.Failure(host.Channel.UnaryAsync(EtcdMethods.Range, changed), "a filter")).Message.ShouldContain("no revisions");
        (await Eventually.Failure(host.Channel.UnaryAsync(EtcdMethods.Txn, txn), "a compare")).Message.ShouldContain("no revisions");

        compare.ModRevision = 0;
        (await host.Channel.UnaryAsync(EtcdMethods.Txn, txn)).Responses[0].ResponseTxn.Succeeded.ShouldBeFalse();
    }

    [Fact]
    public async Task Watch_WhenValuesInItsRangeMoveIntoATable_EndsWithoutSeeingDeletions()
    {
        await using var host = await OpenAsync("data");
        await PutValuesAsync(new Api(host.Channel));
        await using var call = host.Channel.Open(EtcdMethods.Watch, null, default);
        await call.WriteAsync(new WatchRequest { CreateRequest = new() { Key = Api.Bytes("/"), RangeEnd = Api.Bytes("0") } }, default);
        (await call.ReadAsync(default))!.Canceled.ShouldBeFalse();

        await MoveAllAsync(host.Store.CreateValueTables());

        var response = await call.ReadAsync(default).AsTask().Within("the end of the watch");
        response!.Events.ShouldBeEmpty();
        response.CompactRevision.ShouldBePositive();
    }

    private static string PathOf(int number) => $"{Space}{number:x16}/key/";

    private static int FormatOf(string snapshot) => File.ReadAllBytes(snapshot)[SectionWriter.HeadSize];

    private static async Task PutValuesAsync(Api api)
    {
        for (var number = 0; number < Count; number++)
            await api.PutAsync(PathOf(number), $"{number}:value");
    }

    private static async Task<IEnumerable<string>> ReadAsync(Api api) =>
        (await api.RangeAsync(Api.NewPrefix("/values/"))).Kvs.Select(value => $"{value.Key.ToStringUtf8()}={value.Value.ToStringUtf8()}");

    private static Task MoveAllAsync(IValueTables tables) => Eventually.Until(
        async () => await tables.TryMoveAsync(Space, 3) is not null && tables.IsComplete(Space), "a complete table");

    private async Task<StoreHost> OpenAsync(string name)
    {
        var host = await StoreHost.StartAsync(new EmbeddedStoreOptions { DataDirectory = folder.File(name) });
        await host.Store.Ready.WaitAsync(Eventually.Patience);
        return host;
    }

    private async Task<string> SnapshotAsync(StoreHost host)
    {
        await host.Channel.UnaryAsync(EtcdMethods.Defragment, new DefragmentRequest());
        return Directory.GetFiles(Path.Combine(folder.File("data"), "member", "snap"), "*.snap").Max(StringComparer.Ordinal)!;
    }
}
