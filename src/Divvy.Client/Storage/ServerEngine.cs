using Divvy.Client.Servers;
using Divvy.Core.Keys;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Rpc.Sharding;
using Google.Protobuf;

namespace Divvy.Client.Storage;

/// <summary>The default engine: the servers keep the values in their store. Thread-safe.</summary>
internal sealed class ServerEngine(ServerChannels servers) : IStateEngine
{
    private static readonly RpcCallOptions attempt = new() { Timeout = TimeSpan.FromSeconds(3) };

    private readonly ServerRotation rotation = new(servers, _ => TimeSpan.Zero);

    /// <inheritdoc cref="EngineClient.FindTable"/>
    public ILocalTable? FindTable(string space) => (servers[0] as ILocalChannel)?.Local?.FindTable?.Invoke(space);

    public async ValueTask<WriteStamp> ClaimAsync(ShardClaim claim, long sequence, CancellationToken cancellationToken)
    {
        var response = await CallAsync(ValueMethods.Write, WriteOf(claim, sequence), false, cancellationToken)
            .ConfigureAwait(false);
        return response.Fenced
            ? throw new ShardStoreException(
                ShardStoreFailure.NotOwner, $"The store rejects writes of {claim}: the shard has a later owner.")
            : StampOf(response.Previous) ?? default;
    }

    public async ValueTask<bool> CommitAsync(ShardClaim claim, StateBatch batch, CancellationToken cancellationToken)
    {
        var request = WriteOf(claim, batch.Sequence);
        request.FreesSpace = batch.Demand == SpaceDemand.FreesSpace;
        request.UsesReserve = batch.Demand == SpaceDemand.UsesReserve;
        request.Changes.Capacity = batch.Changes.Count;
        foreach (var (key, value, expiresMs) in batch.Changes)
        {
            var change = new KeyedValue { Key = key.Key, Name = key.Name };
            if (value is { } bytes)
                (change.Value, change.ExpiresMs) = (UnsafeByteOperations.UnsafeWrap(bytes), expiresMs);
            request.Changes.Add(change);
        }

        return !(await CallAsync(ValueMethods.Write, request, true, cancellationToken).ConfigureAwait(false)).Fenced;
    }

    public async ValueTask<StatePage> ReadAsync(
        ShardClaim claim, IReadOnlyList<string> keys, CancellationToken cancellationToken)
    {
        var (entries, wanted, stamp) = (new List<StateEntry>(), keys.ToHashSet(), default(WriteStamp?));
        foreach (var hashes in keys.Select(key => KeyHash.Of(key)).Distinct().Order().Chunk(ValueMethods.MaxChanges))
        {
            var from = "";
            do
            {
                // A server of an earlier version ignores the list, and returns everything between its ends.
                var request = ReadOf(claim, hashes[0], hashes[^1], from);
                request.Hashes.AddRange(hashes);
                var page = await ReadAsync(request, cancellationToken).ConfigureAwait(false);
                entries.AddRange(page.Entries.Where(entry => wanted.Contains(entry.Key.Key)));
                (from, stamp) = (page.Next, stamp ?? page.Stamp);
            }
            while (from.Length > 0);
        }

        return new(entries, "", stamp);
    }

    public ValueTask<StatePage> ScanAsync(ShardClaim claim, string from, CancellationToken cancellationToken) =>
        ReadAsync(ReadOf(claim, claim.Range.Start, claim.Range.Last, from), cancellationToken);

    public async ValueTask<StatePage> FindDueAsync(
        ShardClaim claim, long afterMs, long untilMs, string from, CancellationToken cancellationToken)
    {
        var request = ReadOf(claim, claim.Range.Start, claim.Range.Last, from);
        request.DueAfterMs = afterMs;
        request.DueUntilMs = untilMs;

        // Without a value table, the page has all values.
        var page = await ReadAsync(request, cancellationToken).ConfigureAwait(false);
        var due = page.Entries.Where(one => one.ExpiresMs > afterMs && one.ExpiresMs <= untilMs);
        return page with { Entries = [.. due] };
    }

    /// <summary>Records that another engine has the namespace's values, so that no instance looks for them here.
    /// </summary>
    /// <exception cref="ShardStoreException">The servers have values of the namespace.</exception>
    public async ValueTask<ReleaseValuesResponse> ReleaseAsync(string space, CancellationToken cancellationToken)
    {
        var request = new ReleaseValuesRequest { Namespace = space };
        try
        {
            return await CallAsync(ValueMethods.Release, request, false, cancellationToken).ConfigureAwait(false);
        }
        catch (ShardStoreException failure)
            when (failure.InnerException is RpcException { Code: RpcStatusCode.Unimplemented })
        {
            // Servers of an earlier version keep no such record.
            return new();
        }
    }

    /// <exception cref="ShardStoreException">No server has responded, or the request was rejected.</exception>
    public ValueTask<SyncDatabaseResponse> SyncDatabaseAsync(SyncDatabaseRequest request) =>
        CallAsync(ValueMethods.SyncDatabase, request, false, CancellationToken.None);

    /// <inheritdoc cref="SyncDatabaseAsync"/>
    public ValueTask<SyncShapesResponse> SyncShapesAsync(SyncShapesRequest request) =>
        CallAsync(ValueMethods.SyncShapes, request, false, CancellationToken.None);

    private static WriteValuesRequest WriteOf(ShardClaim claim, long sequence) => new()
    {
        Namespace = claim.Namespace,
        Shard = claim.Shard.Value,
        Generation = claim.Generation.Value,
        Sequence = sequence,
    };

    private static ReadValuesRequest ReadOf(ShardClaim claim, ulong first, ulong last, string from) => new()
    {
        Namespace = claim.Namespace,
        Shard = claim.Shard.Value,
        FirstHash = first,
        LastHash = last,
        From = from,
    };

    private static WriteStamp? StampOf(ValueStamp? stamp) =>
        stamp is null ? null : new WriteStamp(stamp.Generation, stamp.Sequence);

    private async ValueTask<StatePage> ReadAsync(ReadValuesRequest request, CancellationToken cancellationToken)
    {
        var page = await CallAsync(ValueMethods.Read, request, false, cancellationToken).ConfigureAwait(false);
        return new(
            [.. page.Values.Select(one => new StateEntry(new(one.Key, one.Name), one.Value.Memory, one.ExpiresMs))],
            page.Next,
            StampOf(page.Stamp));
    }

    /// <summary>Asks one server after the other. Only a rejection by the last one counts, because servers can be of
    /// different versions.</summary>
    private async ValueTask<TResponse> CallAsync<TRequest, TResponse>(
        RpcMethod<TRequest, TResponse> method, TRequest request, bool changes, CancellationToken cancellationToken)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        for (var tries = 1; ; tries++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var at = rotation.Position;
            try
            {
                return await DirectCall.UnaryAsync(servers[at], method, request, attempt, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (RpcException cause)
            {
                rotation.MoveOn(at, tries);
                var failure = FailureOf(cause, changes);
                if (failure.Failure == ShardStoreFailure.OutcomeUnknown || tries >= servers.Count)
                    throw failure;
            }
        }
    }

    private static ShardStoreException FailureOf(RpcException cause, bool changes) => cause.Code switch
    {
        RpcStatusCode.ResourceExhausted when cause.Detail.Contains("space exceeded", StringComparison.Ordinal) =>
            new(ShardStoreFailure.Full, cause.Detail, cause),
        RpcStatusCode.Unimplemented =>
            new(ShardStoreFailure.Refused, "The servers cannot store values: upgrade them.", cause),
        RpcStatusCode.InvalidArgument or RpcStatusCode.PermissionDenied or RpcStatusCode.Unauthenticated
            or RpcStatusCode.DataLoss => new(ShardStoreFailure.Refused, cause.Detail, cause),
        _ => new(
            changes && !cause.NeverSent ? ShardStoreFailure.OutcomeUnknown : ShardStoreFailure.Unavailable,
            $"The servers are unavailable: {cause.Detail}",
            cause),
    };
}
