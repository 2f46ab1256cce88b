using System.Runtime.CompilerServices;
using Divvy.Client.Servers;
using Divvy.Core.Keys;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Client.Storage;

/// <summary>The default engine: the servers keep the values in their store. Thread-safe.</summary>
internal sealed class ServerEngine(ServerChannels servers) : IStateEngine, IPartEngine
{
    /// <summary>Follows the names of all receipts of idempotency keys.</summary>
    private const string AfterReceipts = $"{Bookkeeping.PagePrefix}\x7f";

    private static readonly RpcCallOptions attempt = new() { Timeout = TimeSpan.FromSeconds(3) };

    private readonly ServerRotation rotation = new(servers, _ => TimeSpan.Zero);

    /// <summary>Returns the cluster of the instance's session; null: there is none.</summary>
    public Func<string?> Cluster { get; init; } = static () => null;

    public int ServerCount => servers.Count;

    /// <inheritdoc cref="EngineClient.FindTable"/>
    public ILocalTable? FindTable(string space) => (servers[0] as ILocalChannel)?.Local?.FindTable?.Invoke(space);

    public async ValueTask<WriteStamp> ClaimAsync(ShardClaim claim, long sequence, CancellationToken cancellationToken)
    {
        var response = await CallAsync(ValueMethods.Write, WriteOf(claim, sequence), cancellationToken)
            .ConfigureAwait(false);
        return response.Fenced
            ? throw new ShardStoreException(
                ShardStoreFailure.NotOwner, $"The store rejects writes of {claim}: the shard has a later owner.")
            : StampOf(response.Previous) ?? default;
    }

    ValueTask<bool> IStateEngine.CommitAsync(ShardClaim claim, StateBatch batch, CancellationToken cancellationToken)
    {
        var typed = new WriteBatch
        {
            Previous = batch.Previous,
            Sequence = batch.Sequence,
            Demand = SpaceDemand.NeedsRoom,
        };
        foreach (var (key, value, expiresMs) in batch.Changes)
            typed.Changes.Add(new(key, value is { } bytes ? EntryCodec.Decode(bytes, expiresMs) : null));
        return CommitAsync(claim, typed, cancellationToken);
    }

    /// <summary>Sends a batch to one server. After a failure, the next call uses another. False: it is fenced.
    /// </summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> CommitAsync(ShardClaim claim, WriteBatch batch, CancellationToken cancellationToken)
    {
        var at = rotation.Position;
        try
        {
            if (await TryWriteTableAsync(servers[at], claim, batch).ConfigureAwait(false))
                return true;
            var request = WriteOf(claim, batch);
            var response = await DirectCall
                .UnaryAsync(servers[at], ValueMethods.Write, request, attempt, cancellationToken).ConfigureAwait(false);
            return !response.Fenced;
        }
        catch (RpcException cause)
        {
            rotation.MoveOn(at, failures: 1);
            throw FailureOf(cause, changes: true);
        }
    }

    public async ValueTask<StatePage> ReadAsync(
        ShardClaim claim, IReadOnlyList<string> keys, CancellationToken cancellationToken)
    {
        var hashes = keys.Select(key => KeyHash.Of(key)).Distinct().Order().Chunk(ValueMethods.MaxChanges);
        var page = await ReadAllAsync(hashes.Select(some => ReadOf(claim, some)), cancellationToken)
            .ConfigureAwait(false);
        var wanted = keys.ToHashSet();
        return page with { Entries = [.. page.Entries.Where(entry => wanted.Contains(entry.Key.Key))] };
    }

    public async ValueTask<StatePage> ReadPartsAsync(
        ShardClaim claim, IReadOnlyList<StateKey> parts, CancellationToken cancellationToken)
    {
        // The ranges of a request must not overlap, and a page is in that of its key.
        var keys = parts.Where(part => part.Name is "").Select(part => part.Key).ToHashSet();
        var apart = parts.Where(part => !(Bookkeeping.IsPage(part.Name) && keys.Contains(part.Key)));
        var requests = apart.Distinct().Chunk(ValueMethods.MaxChanges / 2).Select(some =>
        {
            var request = ReadOf(claim, [.. some.Select(part => KeyHash.Of(part.Key)).Distinct().Order()]);
            request.Names.AddRange(some.SelectMany(NamesOf));
            return request;
        });
        var page = await ReadAllAsync(requests, cancellationToken).ConfigureAwait(false);
        // A server of an earlier version returns a key's values for each request that names it.
        return PartReads.Select(page with { Entries = [.. page.Entries.DistinctBy(entry => entry.Key)] }, parts);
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
            return await CallAsync(ValueMethods.Release, request, cancellationToken).ConfigureAwait(false);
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
        CallAsync(ValueMethods.SyncDatabase, request, CancellationToken.None);

    /// <inheritdoc cref="SyncDatabaseAsync"/>
    public ValueTask<SyncShapesResponse> SyncShapesAsync(SyncShapesRequest request) =>
        CallAsync(ValueMethods.SyncShapes, request, CancellationToken.None);

    /// <inheritdoc cref="RpcServices.WriteTable"/>
    private static ValueTask<bool> TryWriteTableAsync(IRpcChannel server, ShardClaim claim, WriteBatch batch)
    {
        if ((server as ILocalChannel)?.Local is not { WriteTable: { } write, FindTable: { } find }
            || find(claim.Namespace) is null)
            return new(false);
        var rows = EntryCodec.ToRows(batch.Changes);
        return write(new(claim.Namespace, claim.Shard.Value, claim.Generation.Value, batch.Sequence, rows));
    }

    private WriteValuesRequest WriteOf(ShardClaim claim, WriteBatch batch)
    {
        var request = WriteOf(claim, batch.Sequence);
        request.Previous = batch.Previous;
        request.FreesSpace = batch.Demand == SpaceDemand.FreesSpace;
        request.UsesReserve = batch.Demand == SpaceDemand.UsesReserve;
        request.Changes.Capacity = batch.Changes.Count;
        foreach (var change in batch.Changes)
            request.Changes.Add(EntryCodec.ToMessage(change));
        return request;
    }

    private WriteValuesRequest WriteOf(ShardClaim claim, long sequence) => new()
    {
        Cluster = Cluster() ?? "",
        Namespace = claim.Namespace,
        Shard = claim.Shard.Value,
        Generation = claim.Generation.Value,
        Sequence = sequence,
    };

    private ReadValuesRequest ReadOf(ShardClaim claim, ulong first, ulong last, string from) => new()
    {
        Cluster = Cluster() ?? "",
        Namespace = claim.Namespace,
        Shard = claim.Shard.Value,
        FirstHash = first,
        LastHash = last,
        From = from,
    };

    /// <summary>A server of an earlier version ignores the list, and returns everything between its ends.</summary>
    private ReadValuesRequest ReadOf(ShardClaim claim, ulong[] hashes)
    {
        var request = ReadOf(claim, hashes[0], hashes[^1], from: "");
        request.Hashes.AddRange(hashes);
        return request;
    }

    /// <summary>A key's pages are read with it, because the application can have names in their range.</summary>
    private static IEnumerable<NameRange> NamesOf(StateKey part)
    {
        if (part.Name is not "")
            return [new() { Key = part.Key, First = part.Name, End = $"{part.Name}\0" }];
        var before = new NameRange { Key = part.Key, End = Bookkeeping.KeyReceiptPrefix };
        return [before, new() { Key = part.Key, First = AfterReceipts }];
    }

    private static WriteStamp? StampOf(ValueStamp? stamp) =>
        stamp is null ? null : new WriteStamp(stamp.Generation, stamp.Sequence);

    /// <summary>Reads all pages of some requests. The stamp is that of the first.</summary>
    private async ValueTask<StatePage> ReadAllAsync(
        IEnumerable<ReadValuesRequest> requests, CancellationToken cancellationToken)
    {
        List<StateEntry> entries = [];
        WriteStamp? stamp = null;
        foreach (var request in requests)
        {
            var from = "";
            do
            {
                var page = await ReadAsync(new(request) { From = from }, cancellationToken).ConfigureAwait(false);
                entries.AddRange(page.Entries);
                stamp ??= page.Stamp;
                from = page.Next;
            }
            while (from.Length > 0);
        }

        return new(entries, "", stamp);
    }

    private async ValueTask<StatePage> ReadAsync(ReadValuesRequest request, CancellationToken cancellationToken)
    {
        var page = await CallAsync(ValueMethods.Read, request, cancellationToken).ConfigureAwait(false);
        return new(
            [.. page.Values.Select(one => new StateEntry(new(one.Key, one.Name), one.Value.Memory, one.ExpiresMs))],
            page.Next,
            StampOf(page.Stamp));
    }

    /// <summary>Asks one server after the other. Only a rejection by the last one counts, because servers can be of
    /// different versions.</summary>
    private async ValueTask<TResponse> CallAsync<TRequest, TResponse>(
        RpcMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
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
                if (tries >= servers.Count)
                    throw FailureOf(cause, changes: false);
            }
        }
    }

    private static ShardStoreException FailureOf(RpcException cause, bool changes) => cause.Code switch
    {
        _ when FullStoreStatus.Is(cause) => new(ShardStoreFailure.Full, cause.Detail, cause),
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
