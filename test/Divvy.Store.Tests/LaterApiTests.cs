using System.Text;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Store.Auth;
using Divvy.Store.Tests.Conformance;
using Divvy.Store.Tests.Metrics;
using Divvy.TestKit;
using static Divvy.Store.Tests.Conformance.Api;

namespace Divvy.Store.Tests;

/// <summary>What etcd 3.5 to 3.7 added to or changed in the API.</summary>
public sealed class LaterApiTests
{
    [Fact]
    public async Task Status_AllMembersAreCurrent_HasTheVersionAndFieldsOf36()
    {
        await using var cluster = await ServedCluster.StartAsync();

        foreach (var member in cluster.Members)
        {
            await Eventually.Until(async () => (await StatusAsync(member)).Version == "3.6.0", "the current version");
            var status = await StatusAsync(member);
            (status.StorageVersion, status.DbSizeQuota, status.DowngradeInfo.Enabled).ShouldBe(("3.6.0", 2L << 30, false));
        }
    }

    [Fact]
    public async Task HashAndSnapshot_NameTheirRevisionAndVersion()
    {
        using var folder = new TempDirectory();
        await using var host = await StoreHost.StartAsync(StoreHost.LikeEtcd with { DataDirectory = folder.File("store") });
        var api = new Api(host.Channel);
        await api.PutAsync("a", "1");
        await api.PutAsync("a", "2");
        await Eventually.Until(async () => (await StatusAsync(host)).Version == "3.6.0", "the current version");

        (await api.CallAsync(EtcdMethods.HashKV, new HashKVRequest { Revision = 2 })).HashRevision.ShouldBe(2);
        (await api.CallAsync(EtcdMethods.HashKV, new HashKVRequest())).HashRevision.ShouldBe(3);
        await using var call = host.Channel.Open(EtcdMethods.Snapshot);
        await call.WriteAsync(new SnapshotRequest());
        await call.CompleteAsync();
        (await call.ReadAsync()).ShouldNotBeNull().Version.ShouldBe("3.6.0");
    }

    [Theory]
    [InlineData(0, false, 3)]
    [InlineData(4, false, 2)]
    [InlineData(0, true, 1)]
    public async Task RangeStream_Merged_EqualsTheRange(long limit, bool keysOnly, int messages)
    {
        await using var store = new ClockedStore(new());
        for (var number = 0; number < 6; number++)
            await store.Client.PutAsync($"k/{number}", new string('v', 300_000));
        var request = NewPrefix("k/");
        (request.Limit, request.KeysOnly) = (limit, keysOnly);

        var parts = await StreamAsync(store.Client, request);

        parts.Count.ShouldBe(messages);
        parts.SkipLast(1).ShouldAllBe(part => part.Header == null && part.Count == 0);
        var merged = new RangeResponse();
        parts.ForEach(merged.MergeFrom);
        merged.Equals(await store.Client.RangeAsync(request)).ShouldBeTrue();
    }

    [Fact]
    public async Task RangeStream_SortedOrFiltered_IsRejected()
    {
        await using var store = new ClockedStore(new());

        await StreamAsync(store.Client, new() { Key = Bytes("a"), SortOrder = RangeRequest.Types.SortOrder.Descend })
            .ShouldBeRefusedAsync(RpcStatusCode.Unimplemented, "RangeStream does not support custom sort orders");
        await StreamAsync(store.Client, new() { Key = Bytes("a"), MinModRevision = 1 })
            .ShouldBeRefusedAsync(RpcStatusCode.Unimplemented, "RangeStream does not support revision filters");
    }

    [Fact]
    public async Task Watch_ThatNeedsALeaderDuringAnElection_IsAdmitted()
    {
        await using var store = new ClockedStore(new());
        await store.Client.CallAsync(EtcdMethods.MemberAdd, new MemberAddRequest { PeerURLs = { "http://127.0.0.1:1" } });
        while ((await store.Client.CallAsync(EtcdMethods.Status, new StatusRequest())).Leader != 0)
            store.Pass(0.1);
        var needsLeader = new TokenChannel(store.Client.Channel, "true", "hasleader");

        await using var early = await WatchClient.OpenAsync(needsLeader);
        (await early.CreateAsync(new WatchCreateRequest { Key = Bytes("a") })).Created.ShouldBeTrue();
        store.Pass(2);

        await using var late = needsLeader.Open(EtcdMethods.Watch);
        await late.ReadAsync().AsTask().ShouldBeRefusedAsync(RpcStatusCode.Unavailable, "etcdserver: no leader");
    }

    [Fact]
    public async Task Auth_HashedPasswordsEmptyRangesAndOldTokens_AreHandledAsIn35()
    {
        await using var store = new ClockedStore(new());
        var anyone = new AuthApi(store.Client.Channel);
        await anyone.AddRoleAsync("r");
        var root = await anyone.EnableAsync();

        await ChangeAsync(Convert.ToBase64String(Encoding.ASCII.GetBytes(Bcrypt.Hash("other"))));
        root = await anyone.AsAsync("root", "other");
        await ChangeAsync("bm8=").ShouldBeRefusedAsync(RpcStatusCode.InvalidArgument, "hashedPassword must be a bcrypt hash in base64");
        foreach (var (key, end) in new[] { ("", "b"), ("b", "b"), ("b", "a") })
        {
            await root.GrantPermissionAsync("r", AuthApi.Allow(Permission.Types.Type.Read, key, end))
                .ShouldBeRefusedAsync(RpcStatusCode.InvalidArgument, "etcdserver: invalid auth management");
        }
        await root.CallAsync(EtcdMethods.AuthDisable, new AuthDisableRequest());
        (await root.Api.GetAsync("a")).ShouldBeNull();

        Task ChangeAsync(string hash) =>
            root.CallAsync(EtcdMethods.UserChangePassword, new AuthUserChangePasswordRequest { Name = "root", HashedPassword = hash });
    }

    [Fact]
    public async Task Metrics_ShowAlarmsAndRanges()
    {
        await using var host = await StoreHost.StartAsync();
        var alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = 0xAB };
        await host.Channel.UnaryAsync(EtcdMethods.Alarm, alarm);
        await host.Channel.UnaryAsync(EtcdMethods.Range, NewRange("a"));

        var scrape = await Exposition.ReadAsync(host.Address);

        scrape["etcd_debugging_server_alarms{alarm_type=\"NOSPACE\",server_id=\"ab\"}"].ShouldBe(1);
        scrape["etcd_server_range_duration_seconds_count{success=\"true\"}"].ShouldBe(1);
    }

    private static Task<StatusResponse> StatusAsync(StoreHost member) =>
        new Api(member.Channel).CallAsync(EtcdMethods.Status, new StatusRequest());

    private static async Task<List<RangeResponse>> StreamAsync(Api api, RangeRequest request)
    {
        var parts = new List<RangeResponse>();
        await using var call = api.Channel.Open(EtcdMethods.RangeStream);
        await call.WriteAsync(request);
        await call.CompleteAsync();
        while (await call.ReadAsync() is { } message)
            parts.Add(message.RangeResponse);
        return parts;
    }
}
