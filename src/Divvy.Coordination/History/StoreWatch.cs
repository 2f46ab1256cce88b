using System.Globalization;
using Divvy.Client.Etcd;
using Divvy.Coordination.History.Series;
using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.History;

/// <summary>Records the store's writes and elections, and the members that this server loses contact with.</summary>
internal sealed class StoreWatch(
    ClusterHistory history, IEtcdClient store, CoordinationOptions options, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private readonly Dictionary<ulong, string> names = [];
    private readonly HashSet<ulong> lost = [];
    private IReadOnlySet<ulong> reached = new HashSet<ulong>();
    private (long Second, StatusResult Status)? last;
    private ulong? leaderTerm;

    public async Task LookAsync(CancellationToken cancellationToken)
    {
        NoteMembers();
        using var late = new CancellationTokenSource(Timeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        try
        {
            var status = await store.StatusAsync(null, both.Token).ConfigureAwait(false);
            NoteWrites(status);
            if (status.Leader == 0)
                return;
            if (!reached.Append(status.Leader).All(names.ContainsKey))
                await ReadNamesAsync(both.Token).ConfigureAwait(false);
            if (leaderTerm < status.RaftTerm)
                history.Mark("", MarkKind.LeaderElected, $"{status.RaftTerm:x}", NameOf(status.Leader));
            leaderTerm = status.RaftTerm;
        }
        catch (Exception failure) when (failure is EtcdException or OperationCanceledException)
        {
            // The chart has a gap.
            cancellationToken.ThrowIfCancellationRequested();
            last = null;
        }
    }

    private async Task ReadNamesAsync(CancellationToken cancellationToken)
    {
        foreach (var member in await store.MembersAsync(cancellationToken).ConfigureAwait(false))
        {
            if (member.Name.Length > 0)
                names[member.Id] = member.Name;
        }
    }

    private string NameOf(ulong member) => names.GetValueOrDefault(member) ?? $"{member:x}";

    private void NoteWrites(StatusResult status)
    {
        var now = history.Now;
        if (last is var (then, before) && now - then is > 0 and <= TrafficReports.MaxSampleSeconds and var seconds)
        {
            var writes = new Traffic { Latencies = { uint.CreateSaturating(status.Revision - before.Revision) } };
            history.Traffic.Add(SeriesKey.Store, now - 1, (int)seconds, writes);
        }
        last = (now, status);
    }

    private void NoteMembers()
    {
        if (options.ReachedMembers?.Invoke() is not { } current)
            return;
        AdoptLosses();
        var members = options.Peers?.Others.ToList() ?? [];
        foreach (var member in reached.Except(current).Intersect(members).Where(lost.Add))
            Mark(MarkKind.MemberLost, member);
        foreach (var member in current.Where(lost.Remove))
            Mark(MarkKind.MemberBack, member);
        foreach (var member in lost.Except(members).ToList().Where(lost.Remove))
            Mark(MarkKind.MemberRemoved, member);
        reached = current;
    }

    /// <summary>A copied history can have losses that this server never saw, above all that of its own member.
    /// </summary>
    private void AdoptLosses()
    {
        var byMember = history.Marks.Of("")
            .Where(mark => mark.Kind is MarkKind.MemberLost or MarkKind.MemberBack or MarkKind.MemberRemoved)
            .GroupBy(mark => mark.Id.Split('/')[0]);
        foreach (var marks in byMember)
        {
            if (marks.MaxBy(mark => (mark.TimeMs, mark.Kind)) is not { Kind: MarkKind.MemberLost } loss
                || !ulong.TryParse(marks.Key, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var member))
                continue;
            lost.Add(member);
            names.TryAdd(member, loss.Subject);
        }
    }

    private void Mark(MarkKind kind, ulong member) =>
        history.Mark("", kind, $"{member:x}/{history.Now:x}", NameOf(member), options.ServerId);
}
