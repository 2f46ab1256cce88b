using Divvy.Consensus.Auth;
using Divvy.Consensus.Mvcc;
using Divvy.Consensus.Raft;
using Divvy.Rpc.Etcd;
using Divvy.Store.Metrics;
using Divvy.Store.Node;

namespace Divvy.Store.Front;

/// <summary>What health checks and metrics ask of a member. Thread-safe.</summary>
internal sealed class NodeProbe(StoreNode node, MemberOptions options)
{
    /// <summary>What a health check reads: one key that nobody needs to have.</summary>
    private static readonly RangeOperation check =
        new(KeyRange.FromWire("health"u8.ToArray(), default)) { KeysOnly = true, Limit = 1 };

    public bool HasLeader => node.Leadership.HasLeader;

    public string? DiskProblem => node.DiskProblem;

    public IReadOnlyList<AlarmMember> Alarms =>
    [
        .. node.State.Alarms.Select(
            alarm => new AlarmMember { MemberID = alarm.Member.Value, Alarm = (AlarmType)alarm.Kind }),
    ];

    public ClusterVersion Version => node.Version;

    public TimeSpan RequestTimeout => options.RequestTimeout;

    /// <summary>Reads as a client would: from this member alone, or confirmed by a majority.
    /// <exception cref="Rpc.RpcException">It cannot, and why.</exception></summary>
    public async ValueTask ReadAsync(bool isSerializable, CancellationToken cancellationToken)
    {
        if (isSerializable)
            await node.WhenCaughtUpAsync(cancellationToken).ConfigureAwait(false);
        else
            await node.ReadBarrierAsync(cancellationToken).ConfigureAwait(false);
        node.State.Range(check, Caller.Internal);
    }

    public MemberReading Read()
    {
        node.ReadPeers(options.Metrics.Peers);
        var store = node.Snapshot();
        var raft = node.RaftView;
        var leadership = node.Leadership;
        return new MemberReading
        {
            MemberId = node.Identity.MemberId,
            Version = Version.Text,
            MinorVersion = ApiVersion.MinorOf(Version.Text),
            Alarms = [.. Alarms.Select(alarm => (alarm.MemberID, alarm.Alarm.ToString().ToUpperInvariant()))],
            Store = store,
            HasLeader = leadership.HasLeader,
            IsLeader = leadership.IsLeader,
            IsLearner = raft.Membership.IsLearner(new NodeId(node.Identity.MemberId)),
            CommittedIndex = (long)raft.CommittedIndex.Value,
            QuotaBytes = options.QuotaBytes,
            AllocatedBytes = node.AllocatedBytes,
            InUseBytes = Math.Min(store.Data.Bytes, node.AllocatedBytes),
            AuthRevision = node.State.AuthRevision,
        };
    }
}
