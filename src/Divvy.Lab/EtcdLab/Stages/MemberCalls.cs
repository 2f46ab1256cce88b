using Divvy.Commands.Output;
using Divvy.Lab.Benchmarking.Channels;
using Divvy.Lab.Benchmarking.Loads;
using Divvy.Lab.Benchmarking.Sessions;
using Divvy.Lab.EtcdLab.Clusters;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Google.Protobuf;

namespace Divvy.Lab.EtcdLab.Stages;

/// <summary>What an operator asks of the members, by their numbers. Every failure is a <see cref="CommandException"/>.
/// </summary>
/// <param name="target">The cluster.</param>
/// <param name="session">A connection to each member.</param>
/// <param name="http">For their metrics.</param>
/// <param name="stop">Ends every call.</param>
internal sealed class MemberCalls(LabTarget target, BenchSession session, LabHttp http, CancellationToken stop)
{
    private static readonly TimeSpan patience = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan recovery = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan retryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly ByteString anyKey = ByteString.CopyFromUtf8(LoadPlan.Prefix);

    public IReadOnlyList<int> All { get; } = [.. Enumerable.Range(0, target.Names.Count)];

    public async Task<TResponse> CallAsync<TRequest, TResponse>(
        int member, RpcMethod<TRequest, TResponse> method, TRequest request)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        try
        {
            return await UnaryCall.MakeAsync(session.Slots[member].Channel, method, request, stop).WaitAsync(patience);
        }
        catch (Exception failure) when (failure is RpcException or TimeoutException)
        {
            throw new CommandException(
                ExitCode.Failed, $"{method.Path} at {target.Names[member]}: {failure.Message}", failure);
        }
    }

    /// <summary>Waits until every member has applied what is committed, and returns the revision.</summary>
    public async Task<long> SettleAsync() =>
        (await Task.WhenAll(All.Select(ReadAsync))).Min(answer => answer.Header.Revision);

    /// <summary>Waits until every member serves again after a delay was removed. Removing a failpoint does not end a
    /// sleep that has begun, and until that ends, the member may reject requests.</summary>
    public Task RecoverAsync(TimeProvider time) => Task.WhenAll(All.Select(member => RecoverAsync(member, time)));

    public Task<MetricPage[]> MetricsAsync() => Task.WhenAll(All.Select(async member => new MetricPage(
        target.Names[member], await http.GetAsync(new Uri(target.Access.Endpoints[member], "/metrics"), stop))));

    public Task<StatusResponse[]> StatusAsync() =>
        Task.WhenAll(All.Select(member => CallAsync(member, EtcdMethods.Status, new())));

    /// <summary>The leader, and the member after it; a single member is both.</summary>
    public async Task<(int Leader, int Follower)> RolesAsync()
    {
        var leader = Array.FindIndex(await StatusAsync(), status => status.Leader == status.Header.MemberId);
        return leader >= 0
            ? (leader, (leader + 1) % All.Count)
            : throw new CommandException(ExitCode.Failed, "none of the endpoints is the leader");
    }

    public async Task<long> CountAsync(string prefix)
    {
        var request = PrefixRange.Of(prefix);
        request.CountOnly = true;
        return (await CallAsync(0, EtcdMethods.Range, request)).Count;
    }

    public Task<bool> IsCompactedAsync(long revision) =>
        MeetsCompactionAsync(CallAsync(0, EtcdMethods.Range, new() { Key = anyKey, Revision = revision }));

    /// <summary>Compacts all history, and waits until one member has let go of it.</summary>
    public async Task CompactAsync(int member) => await MeetsCompactionAsync(
        CallAsync(member, EtcdMethods.Compact, new() { Revision = await SettleAsync(), Physical = true }));

    public Task DefragmentAsync(int member) => CallAsync(member, EtcdMethods.Defragment, new());

    public async Task<IReadOnlyList<AlarmMember>> SpaceAlarmsAsync() =>
        [.. (await CallAsync(0, EtcdMethods.Alarm, new())).Alarms.Where(alarm => alarm.Alarm == AlarmType.Nospace)];

    /// <summary>Deletes the lab's keys, gives their space back, and takes back the alarm about it.</summary>
    public async Task ClearAsync()
    {
        var keys = PrefixRange.Of(LoadPlan.Prefix);
        await CallAsync(0, EtcdMethods.DeleteRange, new() { Key = keys.Key, RangeEnd = keys.RangeEnd });
        await CompactAsync(0);
        foreach (var member in All)
        {
            // A compaction that is refused as done is answered when the member has finished the one before it.
            await CompactAsync(member);
            await DefragmentAsync(member);
        }
        foreach (var alarm in await SpaceAlarmsAsync())
        {
            var disarm = new AlarmRequest { MemberID = alarm.MemberID, Alarm = alarm.Alarm };
            disarm.Action = AlarmRequest.Types.AlarmAction.Deactivate;
            await CallAsync(0, EtcdMethods.Alarm, disarm);
        }
        await SettleAsync();
    }

    private Task<RangeResponse> ReadAsync(int member) => CallAsync(member, EtcdMethods.Range, new() { Key = anyKey });

    private async Task RecoverAsync(int member, TimeProvider time)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            try
            {
                await ReadAsync(member);
                return;
            }
            catch (CommandException failure) when (time.GetElapsedTime(began) < recovery
                && failure.InnerException is RpcException { Code: RpcStatusCode.Unavailable })
            {
                await Task.Delay(retryDelay, time, stop);
            }
        }
    }

    private static async Task<bool> MeetsCompactionAsync(Task call)
    {
        try
        {
            await call;
            return false;
        }
        catch (CommandException failure) when (failure.Message.Contains("been compacted", StringComparison.Ordinal))
        {
            return true;
        }
    }
}
