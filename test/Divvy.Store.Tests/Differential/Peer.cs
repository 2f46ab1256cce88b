using System.Diagnostics;
using System.Text.RegularExpressions;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Store.Tests.Conformance;
using Divvy.TestKit;
using Google.Protobuf;

namespace Divvy.Store.Tests.Differential;

/// <summary>One of the servers that are compared. Its answers are texts without what may differ: ids of cluster and
/// member, the term, how much of a lease is left, and how events are spread over messages.</summary>
internal sealed partial class Peer(IRpcChannel channel) : IAsyncDisposable
{
    /// <summary>The lease that is asked for with times near the shortest. It is given back at once, as no two servers
    /// end one at the same moment.</summary>
    public const long BriefLease = 100;

    private readonly Dictionary<string, string> tokens = [];
    private readonly SortedDictionary<long, SettledWatch> watches = [];

    /// <summary>Revision of the last answer.</summary>
    public long Revision { get; private set; } = 1;

    private Api Root => new(ChannelOf(Step.Root));

    public async Task<string> AnswerAsync(Step step)
    {
        var user = ChannelOf(step.User);
        var api = new Api(step.NeedsLeader ? new TokenChannel(user, "true", "hasleader") : user);
        try
        {
            return step.Request switch
            {
                PutRequest put => Text(await api.PutAsync(put)),
                RangeRequest range => Text(await api.RangeAsync(range)),
                DeleteRangeRequest delete => Text(await api.DeleteAsync(delete)),
                TxnRequest txn => Text(await api.TxnAsync(txn)),
                LeaseGrantRequest grant => await GrantAsync(api, grant),
                LeaseKeepAliveRequest renewal => Text(await api.CallAsync(EtcdMethods.LeaseKeepAlive, renewal)),
                AuthenticateRequest login => await LoginAsync(api, login),
                LeaseRevokeRequest revoke => Text(await api.CallAsync(EtcdMethods.LeaseRevoke, revoke)),
                LeaseTimeToLiveRequest ask => Text(Normalise(await api.CallAsync(EtcdMethods.LeaseTimeToLive, ask))),
                LeaseLeasesRequest list => Text(Normalise(await api.CallAsync(EtcdMethods.LeaseLeases, list))),
                CompactionRequest compaction => await CompactAsync(compaction),
                WatchCreateRequest create => await WatchAsync(create),
                WatchCancelRequest cancel => await EndAsync(cancel.WatchId),
                _ => Text(await AboutUsersAsync(api, step.Request)),
            };
        }
        catch (RpcException refusal)
        {
            return refusal.Message;
        }
    }

    /// <summary>Lets the shortest lease end with a key on it.</summary>
    public async Task<string> OutliveLeaseAsync()
    {
        await using var watch = await WatchClient.OpenAsync(Root.Channel);
        await watch.CreateAsync(new WatchCreateRequest { Key = Api.Bytes("brief") });
        while (true)
        {
            var clock = Stopwatch.StartNew();
            var lease = await Root.GrantAsync(1, BriefLease + 1);
            try
            {
                await Root.PutAsync("brief", "", lease.ID);
            }
            catch (RpcException late) when (late.Code == RpcStatusCode.NotFound && clock.Elapsed.TotalSeconds >= 1)
            {
                // The machine stood still for as long as the lease lived.
                continue;
            }

            var heard = string.Join("; ", await watch.EventsAsync(2));
            return $"{heard}; lived its {lease.TTL} s: {clock.Elapsed.TotalSeconds >= lease.TTL}";
        }
    }

    /// <summary>Adds a member that is not there, and waits until the leader has given up.</summary>
    public async Task LoseLeaderAsync(string peerUrl)
    {
        await Root.CallAsync(EtcdMethods.MemberAdd, new MemberAddRequest { PeerURLs = { peerUrl } });
        await Eventually.Until(async () =>
            (await Root.CallAsync(EtcdMethods.Status, new StatusRequest())).Leader == 0, "a time without a leader");
    }

    /// <summary>All keys, as soon as there is a leader.</summary>
    public async Task<string> ReadAllAsync()
    {
        var all = new Step(new RangeRequest { Key = Api.Bytes("\0"), RangeEnd = Api.Bytes("\0") }, NeedsLeader: true);
        var answer = "";
        await Eventually.Until(async () => (answer = await AnswerAsync(all)).StartsWith('{'), "a leader");
        return answer;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var watch in watches.Values)
            await watch.DisposeAsync();
    }

    private static async Task<IMessage> AboutUsersAsync(Api api, IMessage request) => request switch
    {
        AuthEnableRequest one => await api.CallAsync(EtcdMethods.AuthEnable, one),
        AuthDisableRequest one => await api.CallAsync(EtcdMethods.AuthDisable, one),
        AuthUserAddRequest one => await api.CallAsync(EtcdMethods.UserAdd, one),
        AuthUserDeleteRequest one => await api.CallAsync(EtcdMethods.UserDelete, one),
        AuthUserChangePasswordRequest one => await api.CallAsync(EtcdMethods.UserChangePassword, one),
        AuthUserGrantRoleRequest one => await api.CallAsync(EtcdMethods.UserGrantRole, one),
        AuthUserRevokeRoleRequest one => await api.CallAsync(EtcdMethods.UserRevokeRole, one),
        AuthUserGetRequest one => await api.CallAsync(EtcdMethods.UserGet, one),
        AuthUserListRequest one => await api.CallAsync(EtcdMethods.UserList, one),
        AuthRoleAddRequest one => await api.CallAsync(EtcdMethods.RoleAdd, one),
        AuthRoleDeleteRequest one => await api.CallAsync(EtcdMethods.RoleDelete, one),
        AuthRoleGrantPermissionRequest one => await api.CallAsync(EtcdMethods.RoleGrantPermission, one),
        AuthRoleRevokePermissionRequest one => await api.CallAsync(EtcdMethods.RoleRevokePermission, one),
        AuthRoleGetRequest one => await api.CallAsync(EtcdMethods.RoleGet, one),
        AuthRoleListRequest one => await api.CallAsync(EtcdMethods.RoleList, one),
        _ => throw new ArgumentException($"{request.Descriptor.Name} is not compared", nameof(request)),
    };

    private IRpcChannel ChannelOf(string user) =>
        tokens.TryGetValue(user, out var token) ? new TokenChannel(channel, token) : channel;

    private async Task<string> LoginAsync(Api api, AuthenticateRequest login)
    {
        var answer = await api.CallAsync(EtcdMethods.Authenticate, login);
        (tokens[login.Name], answer.Token) = (answer.Token, "");
        return Text(answer);
    }

    private async Task<string> GrantAsync(Api api, LeaseGrantRequest grant)
    {
        var answer = Text(await api.CallAsync(EtcdMethods.LeaseGrant, grant));
        if (grant.ID == BriefLease)
            await AnswerAsync(new Step(new LeaseRevokeRequest { ID = BriefLease }));
        return answer;
    }

    /// <summary>A watcher that is behind hears of a compaction, or finds that the previous value is gone: what it hears
    /// would depend on how fast it is. So each hears all there is before.</summary>
    private async Task<string> CompactAsync(CompactionRequest compaction)
    {
        var heard = "";
        foreach (var watch in watches.Values)
            heard += await watch.SettleAsync();
        return heard + Text(await Root.CallAsync(EtcdMethods.Compact, compaction));
    }

    private async Task<string> WatchAsync(WatchCreateRequest create)
    {
        var ended = await EndAsync(create.WatchId);
        var watch = new SettledWatch(() => Root, await WatchClient.OpenAsync(Root.Channel), create);
        var created = await watch.CreateAsync();
        if (watch.IsOpen)
            watches.Add(create.WatchId, watch);
        else
            await watch.DisposeAsync();
        return ended + Ids().Replace(created, "");
    }

    private async Task<string> EndAsync(long id)
    {
        if (!watches.Remove(id, out var watch))
            return "no watch; ";
        await using (watch)
            return await watch.CancelAsync();
    }

    private string Text(IMessage response)
    {
        var field = response.Descriptor.FindFieldByName("header");
        if (field?.Accessor.GetValue(response) is ResponseHeader header)
            Revision = header.Revision;
        return Ids().Replace(JsonFormatter.Default.Format(response), "");
    }

    private static LeaseTimeToLiveResponse Normalise(LeaseTimeToLiveResponse response)
    {
        var sorted = response.Keys.OrderBy(key => key.ToStringUtf8(), StringComparer.Ordinal).ToList();
        response.Keys.Clear();
        response.Keys.Add(sorted);
        response.TTL = Math.Sign(response.TTL);
        return response;
    }

    private static LeaseLeasesResponse Normalise(LeaseLeasesResponse response)
    {
        var sorted = response.Leases.OrderBy(lease => lease.ID).ToList();
        response.Leases.Clear();
        response.Leases.Add(sorted);
        return response;
    }

    [GeneratedRegex("\"(clusterId|memberId|raftTerm)\": \"[0-9]+\",? ?")]
    private static partial Regex Ids();
}
