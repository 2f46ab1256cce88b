using System.Security.Cryptography;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Rpc.InProcess;
using Divvy.Store.Disk;
using Divvy.Store.Failpoints;
using Divvy.Store.Peers;
using Divvy.Store.Recovery;
using Divvy.Store.Replication;
using Divvy.Store.Snapshots;
using Divvy.TestKit;
using Divvy.TestKit.Stores;
using Google.Protobuf;

namespace Divvy.Store.Tests.Snapshots;

/// <summary>Kept snapshots become data folders again, and one member a cluster.</summary>
public sealed class StoreRecoveryTests : IDisposable
{
    private readonly TempDirectory folder = new();

    private string Kept => Path.Combine(folder.Path, "kept.db");

    private string Target => Path.Combine(folder.Path, "restored");

    public void Dispose() => folder.Dispose();

    [Fact]
    public async Task Restore_KeptSnapshot_HasDataHistoryAndLeases()
    {
        await KeepAsync();

        var (cluster, member) = StoreRecovery.Restore(Kept, Options(Target));

        await using var store = EmbeddedStore.Open(Options(Target));
        await using var channel = store.Connect();
        (store.ClusterId, store.MemberId).ShouldBe((cluster, member));
        (await GetAsync(channel, "a")).ShouldBe("2");
        (await GetAsync(channel, "a", revision: 2)).ShouldBe("1");
        var lease = new LeaseTimeToLiveRequest { ID = 7, Keys = true };
        (await channel.UnaryAsync(EtcdMethods.LeaseTimeToLive, lease)).Keys.Single().ToStringUtf8().ShouldBe("b");
        (await channel.PutAsync("c", "4")).ShouldBe(5);
    }

    /// <summary>A peer that was restored again would take it for one that has never run, and be overwritten.</summary>
    [Fact]
    public async Task RestoredMember_ThatStillReplaysItsLog_DoesNotDescribeItsCluster()
    {
        await KeepAsync();
        var url = new Uri($"http://127.0.0.1:{FreePort.Probe()}");
        var options = Options(Target) with { InitialCluster = [new("test", [url.OriginalString])], Peers = new() { ListenUrls = [url] } };
        StoreRecovery.Restore(Kept, options);
        await using (var first = EmbeddedStore.Open(options))
        {
            await using var channel = first.Connect();
            await channel.PutAsync("c", "4");
            await channel.PutAsync("c", "5");
        }

        using var mayApply = new ManualResetEventSlim();
        var isHeld = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var failpoints = new FailpointRegistry(FailpointEffects.Real with { Sleep = Hold });
        failpoints.Define("beforeApplyOneEntryNormal").TrySet("1*sleep(1)");
        var opening = Task.Run(() => EmbeddedStore.Open(options with { Failpoints = failpoints }));
        await isHeld.Task.WaitAsync(Eventually.Patience);

        var early = await Record.ExceptionAsync(() => ClusterInformation.AskAsync(url, null, default));

        mayApply.Set();
        await using var store = await opening;
        early.ShouldBeOfType<PeerUnavailableException>().Message.ShouldContain("does not know its cluster yet");
        await Eventually.HoldsAsync(async () => (await Record.ExceptionAsync(() => ClusterInformation.AskAsync(url, null, default))).ShouldBeNull());

        void Hold(TimeSpan _)
        {
            isHeld.SetResult();
            mayApply.Wait();
        }
    }

    [Fact]
    public async Task Restore_BumpedRevision_KeepsTheKeysAndCompactsTheHistory()
    {
        await KeepAsync();

        var bumped = StoreRecovery.Restore(Kept, Options(Target), bumpRevision: 1_000);

        await using var store = EmbeddedStore.Open(Options(Target));
        await using var channel = store.Connect();
        (await GetAsync(channel, "a")).ShouldBe("2");
        (await Should.ThrowAsync<RpcException>(GetAsync(channel, "a", revision: 1_003))).Detail.ShouldContain("compacted");
        (await channel.PutAsync("c", "4")).ShouldBe(1_005);
        StoreRecovery.Restore(Kept, Options($"{Target}-plain")).ClusterId.ShouldNotBe(bumped.ClusterId);
    }

    [Fact]
    public async Task Restore_KeysOfServersUnderAPrefix_EndsTheirSessionsAndWritesTheSameOnEveryMember()
    {
        await KeepAsync(async old =>
        {
            await old.UnaryAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { ID = 8, TTL = 500 });
            await old.PutAsync("/p/shard-distributor/namespaces/game", "{}");
            await old.PutAsync("/p/services/game/one", "{}", lease: 8);
            await old.PutAsync("/p/services/not-a-namespace/one", "kept", lease: 7);
        });

        StoreRecovery.Restore(Kept, Options(Target));
        InitialMember[] members = [new("n1", ["http://h:1"]), new("n2", ["http://h:2"])];
        foreach (var member in members)
            StoreRecovery.Restore(Kept, Options($"{Target}-{member.Name}") with { Name = member.Name, InitialCluster = members });

        SnapshotIn($"{Target}-n1").ShouldBe(SnapshotIn($"{Target}-n2"));
        await using var store = EmbeddedStore.Open(Options(Target));
        await using var channel = store.Connect();
        (await GetAsync(channel, "/p/services/game/one")).ShouldBeNull();
        (await GetAsync(channel, "/p/services/not-a-namespace/one")).ShouldBe("kept");
        (await GetAsync(channel, "/p/shard-distributor/restored")).ShouldBe("0");

        static byte[] SnapshotIn(string path) => File.ReadAllBytes(Directory.GetFiles(path, "*.snap", SearchOption.AllDirectories).Single());
    }

    [Fact]
    public async Task Restore_ThreeMembers_AgreeOnANewCluster()
    {
        var old = await KeepAsync();
        InitialMember[] members = [new("n1", ["http://h:1"]), new("n2", ["http://h:2"]), new("n3", ["http://h:3"])];

        var ids = members.Select(one => StoreRecovery.Restore(
            Kept, Options($"{Target}-{one.Name}") with { Name = one.Name, InitialCluster = members })).ToList();

        ids.Select(id => id.ClusterId).Distinct().Single().ShouldNotBe(old);
        ids.Select(id => id.MemberId).Distinct().Count().ShouldBe(3);
        var fresh = new EmbeddedStoreOptions { Name = "n1", InitialCluster = members }.Identity;
        ids[0].ClusterId.ShouldNotBe(fresh.ClusterId, "members on empty folders must not join those restored");
    }

    [Fact]
    public async Task Restore_DamagedSnapshot_IsRefusedByName()
    {
        await KeepAsync();
        var bytes = await File.ReadAllBytesAsync(Kept);
        bytes[bytes.Length / 2] ^= 1;
        await File.WriteAllBytesAsync(Kept, bytes);

        var refusal = Should.Throw<SnapshotDamagedException>(() => StoreRecovery.Restore(Kept, Options(Target)));

        refusal.Message.ShouldContain(Kept);
        Directory.Exists(Target).ShouldBeFalse();
    }

    [Fact]
    public async Task Restore_ChecksumAtTheEndIsAnother_IsRefused()
    {
        await KeepAsync();
        var bytes = await File.ReadAllBytesAsync(Kept);
        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(Kept, bytes);

        Should.Throw<SnapshotDamagedException>(() => StoreRecovery.Inspect(Kept)).Message.ShouldContain("SHA-256");
    }

    [Fact]
    public async Task Restore_CutSnapshot_IsRefused()
    {
        await KeepAsync();
        var bytes = await File.ReadAllBytesAsync(Kept);
        await File.WriteAllBytesAsync(Kept, bytes[..^40]);

        Should.Throw<SnapshotDamagedException>(() => StoreRecovery.Inspect(Kept)).Message.ShouldContain(Kept);
    }

    [Fact]
    public async Task Restore_TargetIsNotEmpty_IsRefusedByName()
    {
        await KeepAsync();
        Directory.CreateDirectory(Target);
        await File.WriteAllTextAsync(Path.Combine(Target, "mine"), "");

        Should.Throw<DiskException>(() => StoreRecovery.Restore(Kept, Options(Target))).Message.ShouldContain(Target);
    }

    [Fact]
    public async Task Restore_CrashBeforeTheLogWasMade_IsNotTakenForNew()
    {
        await KeepAsync();
        StoreRecovery.Restore(Kept, Options(Target));
        foreach (var segment in Directory.GetFiles(Path.Combine(Target, "member", "wal"), "*.wal"))
            File.Delete(segment);

        Should.Throw<DiskException>(() => EmbeddedStore.Open(Options(Target))).Message.ShouldContain("log is gone");
    }

    [Fact]
    public async Task Inspect_KeptSnapshot_SaysWhatItHolds()
    {
        var cluster = await KeepAsync();

        var summary = StoreRecovery.Inspect(Kept);

        (summary.ClusterId, summary.Revision, summary.Keys, summary.Leases).ShouldBe((cluster, 4, 2, 1));
        summary.Members.ShouldBe(["test"]);
    }

    [Fact]
    public async Task Inspect_SnapshotOfADataFolder_IsReadToo()
    {
        await KeepAsync();
        var inFolder = Directory.GetFiles(Path.Combine(folder.Path, "old", "member", "snap"), "*.snap").Max()!;

        StoreRecovery.Inspect(inFolder).Revision.ShouldBe(4);
    }

    [Fact]
    public async Task ForceNewCluster_OneOfThree_ServesAloneWithEverythingItHad()
    {
        await using var cluster = new StoreCluster();
        await cluster.ReadyAsync();
        var revision = 0L;
        for (var i = 0; i < 20; i++)
            revision = await cluster.Channel("n1").PutAsync($"k{i}", "v");
        // A linearizable read shows that this member has all of it.
        await GetAsync(cluster.Channel("n3"), "k19");
        foreach (var name in cluster.Names)
            await cluster.StopAsync(name);
        var options = Options(cluster.FolderOf("n3")) with { Name = "n3" };

        var recovered = StoreRecovery.ForceNewCluster(options);

        recovered.RemovedMembers.Order().ShouldBe(["n1", "n2"]);
        recovered.Revision.ShouldBe(revision);
        await using var store = EmbeddedStore.Open(options);
        await using var channel = store.Connect();
        store.MemberId.ShouldBe(recovered.MemberId);
        (await GetAsync(channel, "k19")).ShouldBe("v");
        (await channel.PutAsync("more", "v")).ShouldBe(revision + 1);
        var members = await channel.UnaryAsync(EtcdMethods.MemberList, new MemberListRequest());
        members.Members.Single().ID.ShouldBe(recovered.MemberId);
    }

    [Fact]
    public async Task ForceNewCluster_ServerRunsOnTheFolder_IsRefused()
    {
        await using var store = EmbeddedStore.Open(Options(Target));

        Should.Throw<DiskException>(() => StoreRecovery.ForceNewCluster(Options(Target))).IsInUse.ShouldBeTrue();
    }

    [Fact]
    public void ForceNewCluster_NoMemberThere_IsRefused() => Should.Throw<DiskException>(
        () => StoreRecovery.ForceNewCluster(Options(folder.Path))).Message.ShouldContain("holds no member");

    /// <summary>Keeps a snapshot with history and a lease; returns its cluster.</summary>
    private async Task<ulong> KeepAsync(Func<InProcessChannel, Task>? more = null)
    {
        await using var store = EmbeddedStore.Open(Options(Path.Combine(folder.Path, "old")));
        await using var channel = store.Connect();
        await channel.UnaryAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { ID = 7, TTL = 500 });
        await channel.PutAsync("a", "1");
        await channel.PutAsync("a", "2");
        await channel.PutAsync("b", "3", lease: 7);
        await (more?.Invoke(channel) ?? Task.CompletedTask);
        await using var file = File.Create(Kept);
        await foreach (var piece in channel.ServerStreamAsync(EtcdMethods.Snapshot, new SnapshotRequest()))
            piece.Blob.WriteTo(file);
        (file.Length % KeptSnapshot.Block).ShouldBe(SHA256.HashSizeInBytes);
        return store.ClusterId;
    }

    private static EmbeddedStoreOptions Options(string path) => new()
    {
        Name = "test",
        DataDirectory = path,
        Wal = new Divvy.Store.Wal.WalOptions { SegmentSize = 1 << 20 },
    };

    private static async Task<string?> GetAsync(InProcessChannel channel, string key, long revision = 0)
    {
        var range = new RangeRequest { Key = ByteString.CopyFromUtf8(key), Revision = revision };
        return (await channel.UnaryAsync(EtcdMethods.Range, range)).Kvs.FirstOrDefault()?.Value.ToStringUtf8();
    }
}
