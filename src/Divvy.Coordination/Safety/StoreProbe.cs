using Divvy.Client.Etcd;
using Divvy.Coordination.Layout;
using Divvy.Rpc;

namespace Divvy.Coordination.Safety;

/// <summary>Asks the store how it is.</summary>
internal sealed class StoreProbe(IEtcdClient store, CoordinationOptions options, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public async Task<StoreFacts> ReadAsync(CancellationToken cancellationToken)
    {
        var key = EtcdRange.Key(new StoreLayout(options.Prefix).RangeStart);
        var reading = TryAsync(cancel => store.GetAsync(key, null, cancel), cancellationToken);
        var listing = TryAsync(store.MembersAsync, cancellationToken);
        var disks = options.DiskProblems is { } find ? TryAsync(find, cancellationToken) : null;
        var warnings = new ServerWarnings(store, options, time);
        var ofOthers = TryAsync(warnings.ReadOthersAsync, cancellationToken);
        var zones = new ServerZones(store, options, time);
        var otherZones = TryAsync(zones.ReadOthersAsync, cancellationToken);
        var statuses = await Task.WhenAll(store.Endpoints.Select(
            endpoint => TryAsync(cancel => ReadAlarmsAsync(endpoint, cancel), cancellationToken)))
            .ConfigureAwait(false);
        var members = (await listing.ConfigureAwait(false)).Answer ?? [];
        var absent = options.ReachedMembers?.Invoke() is { } reached
            ? members.Where(member => !member.IsLearner && !reached.Contains(member.Id)).Select(StoreFacts.NameOf)
            : store.Endpoints.Where((_, index) => statuses[index].Answer is null);
        return new StoreFacts
        {
            Failure = (await reading.ConfigureAwait(false)).Failure,
            Members = members,
            OwnMember = options.ReadOwnMember?.Invoke(),
            IsEmbedded = options.MemberId != 0,
            Zones = [zones.Own, .. (await otherZones.ConfigureAwait(false)).Answer ?? []],
            Absent = [.. absent],
            DiskProblems = disks is null ? [] : (await disks.ConfigureAwait(false)).Answer ?? [],
            Alarms = [.. statuses.SelectMany(status => status.Answer ?? []).Distinct()],
            Warnings = [.. warnings.Own, .. (await ofOthers.ConfigureAwait(false)).Answer ?? []],
        };
    }

    private async Task<IReadOnlyList<string>> ReadAlarmsAsync(string endpoint, CancellationToken cancellationToken)
    {
        try
        {
            return (await store.StatusAsync(endpoint, cancellationToken).ConfigureAwait(false)).Errors;
        }
        catch (EtcdException denied) when (denied.Code == RpcStatusCode.PermissionDenied)
        {
            // etcd 3.6.0 to 3.6.11 shows its status only to root. The member has responded, so it is not absent.
            return [];
        }
    }

    private async Task<(T? Answer, string? Failure)> TryAsync<T>(
        Func<CancellationToken, Task<T>> ask, CancellationToken cancellationToken)
        where T : class
    {
        using var late = new CancellationTokenSource(Timeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        try
        {
            return (await ask(both.Token).ConfigureAwait(false), null);
        }
        catch (EtcdException failure)
        {
            return (null, failure.Message);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return (null, $"a read took more than {Timeout.TotalSeconds} s");
        }
    }
}
