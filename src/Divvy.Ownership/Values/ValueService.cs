using Divvy.Client.Etcd;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Mirror;
using Divvy.Core.Assignment;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.Values;

/// <summary>Writes and reads the values of shards for their owners (R27). Thread-safe.</summary>
/// <remarks>A write is one transaction with two compares. The shard's record is still the one that showed the writer's
/// generation, so nothing of a former owner lands once the next one is named. And the shard's stamp, the generation and
/// sequence of its last write, is below that of this one, so a write may be repeated until it is answered, and a copy
/// that comes late changes nothing. The mirror only proposes the record: a writer is refused by the store's. The
/// parent of a split or merge has no record, and is fenced by <see cref="ParentFence"/> instead. Once the namespace has
/// a value table, the first attempt is a command of that table with the same two compares.</remarks>
internal sealed class ValueService(
    IEtcdClient store,
    StoreLayout layout,
    StoreMirror mirror,
    HistoryTrimmer history,
    TableSwitch tables,
    CoordinationOptions options)
{
    private const int MaxAttempts = 5;
    private const int PageSize = 500;

    private readonly JointWrites joint = new(store, options.WriteDirectly);
    private readonly ParentFence parents = new(layout, mirror);
    private readonly EngineSwitch engines = new(store, layout);
    private readonly ScanWindows windows = new(PageSize);

    /// <summary>The table of a namespace that this server knows, if it is complete.</summary>
    public ILocalTable? FindTable(string space) =>
        mirror.Current.Get(space).Shards.Count > 0 ? tables.Find(space) : null;

    public async ValueTask<WriteValuesResponse> WriteAsync(WriteValuesRequest request, RpcServerContext context)
    {
        Require(StoreLayout.IsName(request.Namespace) && StoreLayout.IsName(request.Shard), "a namespace and a shard");
        Require(request is { Generation: > 0, Sequence: > 0 }, "a generation and a sequence above 0");
        Require(request.Changes.Count <= ValueMethods.MaxChanges, $"at most {ValueMethods.MaxChanges} changes");
        Require(request.Changes.All(change => change.ExpiresMs >= 0), "times of expiry from 0 on");
        if (options.HasRoomForValues is { } hasRoom && request.Changes.Any(change => change.HasValue)
            && !await hasRoom().ConfigureAwait(false) && !FitsFullStore(request))
        {
            throw new RpcException(
                RpcStatusCode.ResourceExhausted,
                "Storage space exceeded: delete values, or give the members of the store more memory or quota.");
        }

        try
        {
            return await TryWriteAsync(request, context.CancellationToken).ConfigureAwait(false);
        }
        catch (EtcdException failure)
        {
            throw StatusOf(failure);
        }
    }

    public async ValueTask<ReadValuesResponse> ReadAsync(ReadValuesRequest request, RpcServerContext context)
    {
        Require(StoreLayout.IsName(request.Namespace), "a namespace");
        Require(request.Hashes.Count <= ValueMethods.MaxChanges, $"at most {ValueMethods.MaxChanges} hashes");
        if (DuePages.CanRead(request) && FindTable(request.Namespace) is { } table)
            return await ReadDueAsync(table, request, context).ConfigureAwait(false);
        return await ReadUpToAsync(request, windows.EndOf(request), context).ConfigureAwait(false);
    }

    private async Task<ReadValuesResponse> ReadDueAsync(
        ILocalTable table, ReadValuesRequest request, RpcServerContext context)
    {
        // After this read, the member has applied every write that was acknowledged.
        var result = await ReadWithStampAsync(request, [], context).ConfigureAwait(false);
        var page = DuePages.Read(table, request);
        page.Stamp = StampOf(request, result);
        return page;
    }

    /// <summary>Reads the database's mark, the shard's stamp, and then some ranges.</summary>
    private async Task<TxnResult> ReadWithStampAsync(
        ReadValuesRequest request, List<EtcdRange> ranges, RpcServerContext context)
    {
        var limit = new GetOptions { Limit = PageSize };
        var read = EtcdTxn.If().Then(
        [
            EtcdOp.Get(layout.DatabaseMark(request.Namespace)),
            EtcdOp.Get(layout.StampPrefix(request.Namespace) + request.Shard),
            .. ranges.Select(range => EtcdOp.Get(range, limit)),
        ]);
        var result = await RunAsync(read, context).ConfigureAwait(false);
        if (result.Range(0).First is not null)
            throw EngineSwitch.HasDatabase(request.Namespace);
        return result;
    }

    private static ValueStamp? StampOf(ReadValuesRequest request, TxnResult read) => request.Shard.Length == 0
        ? null
        : ValueCodec.ReadStamp(read.Range(1).First is { } stamp ? stamp.Value.Span : default);

    private async Task<ReadValuesResponse> ReadUpToAsync(ReadValuesRequest request, ulong end, RpcServerContext context)
    {
        var prefix = layout.ValuePrefix(request.Namespace);
        var ranges = RangesOf(request, end, prefix).ToList();
        var result = await ReadWithStampAsync(request, ranges, context).ConfigureAwait(false);
        if (request.Hashes.Count == 0 && !windows.Learn(request, end, ranges.Count > 0 ? result.Range(2).Count : 0))
            return await ReadUpToAsync(request, request.LastHash, context).ConfigureAwait(false);
        var page = PageOf(Enumerable.Range(2, ranges.Count).Select(result.Range), prefix);
        page.Stamp = StampOf(request, result);
        return page;
    }

    /// <summary>Keeps instances with and without a database from serving one namespace, each with its own values.
    /// </summary>
    public async ValueTask<ReleaseValuesResponse> ReleaseAsync(ReleaseValuesRequest request, RpcServerContext context)
    {
        Require(StoreLayout.IsName(request.Namespace), "a namespace");
        try
        {
            await engines.ReleaseAsync(request.Namespace, context.CancellationToken).ConfigureAwait(false);
            return new();
        }
        catch (EtcdException failure)
        {
            throw StatusOf(failure);
        }
    }

    /// <summary>'0' follows the '/' behind a hash.</summary>
    private static IEnumerable<EtcdRange> RangesOf(ReadValuesRequest request, ulong lastHash, string prefix) =>
        from span in request.Hashes.Count > 0
            ? request.Hashes.Select(hash => (First: hash, Last: hash))
            : [(First: request.FirstHash, Last: lastHash)]
        let first = $"{span.First:x16}"
        let end = $"{span.Last:x16}0"
        where string.CompareOrdinal(request.From, end) < 0
        let start = string.CompareOrdinal(request.From, first) > 0 ? request.From : first
        select EtcdRange.Between(prefix + start, prefix + end);

    /// <summary>A page of the values that were read below a prefix.</summary>
    public static ReadValuesResponse PageOf(IEnumerable<RangeResult> ranges, string prefix)
    {
        var (page, bytes, last) = (new ReadValuesResponse(), 0, "");
        foreach (var found in ranges)
        {
            var before = page.Values.Count;
            foreach (var item in found.Items.TakeWhile(_ => bytes < ValueMethods.MaxBytes))
            {
                page.Values.Add(ValueCodec.Read(last = item.Key[prefix.Length..], item.Value)
                    ?? throw new RpcException(
                        RpcStatusCode.DataLoss, $"{item.Key} was not written by a ShardStore: delete it"));
                bytes += page.Values[^1].CalculateSize();
            }

            if (found.More || page.Values.Count - before < found.Items.Count)
            {
                page.Next = last + '\0';
                break;
            }
        }

        return page;
    }

    private async Task<TxnResult> RunAsync(EtcdTxn txn, RpcServerContext context)
    {
        try
        {
            return await store.TxnAsync(txn, context.CancellationToken).ConfigureAwait(false);
        }
        catch (EtcdException failure)
        {
            throw StatusOf(failure);
        }
    }

    private async Task<WriteValuesResponse> TryWriteAsync(
        WriteValuesRequest request, CancellationToken cancellationToken)
    {
        var shard = new ShardId(request.Shard);
        var (recordKey, stamps) = (layout.Shard(request.Namespace, shard), layout.StampPrefix(request.Namespace));
        var (stampKey, stamp) = (stamps + shard, ValueCodec.StampOf(request.Generation, request.Sequence));
        var known = mirror.Current.Get(request.Namespace).Shards.GetValueOrDefault(shard);
        var (isFirst, bytes) = (false, request.CalculateSize());
        var table = IsOwner(request, known.Record) ? tables.Find(request.Namespace) : null;

        // The write before a load has no changes, and is often the first of its shard.
        if (request.Changes.Count > 0 && bytes <= ValueMethods.MaxBytes && IsOwner(request, known.Record))
        {
            var first = table is null
                ? joint.TryAsync(Write(), bytes)
                : options.ValueTables!.TryWriteAsync(TableWriteOf(request, known, stamp));
            if (await first.ConfigureAwait(false) is { } revision)
                return Wrote(revision, null);
        }
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            EtcdOp[] look = [EtcdOp.Get(recordKey), EtcdOp.Get(stampKey), EtcdOp.Get(Mark())];
            var writes = IsOwner(request, known.Record);
            var txn = writes ? Write().Else(look) : EtcdTxn.If().Then(look);
            if (writes && isFirst)
                txn = txn.Then(known.Record.Parents.Select(parent => EtcdOp.Delete(stamps + parent)));
            var result = await store.TxnAsync(txn, cancellationToken).ConfigureAwait(false);
            if (writes && result.Succeeded)
                return Wrote(result.Revision, request.Changes.Count > 0 ? null : result.Range(0));

            if (result.Range(2).First is not null)
                throw EngineSwitch.HasDatabase(request.Namespace);
            var last = result.Range(1).First;
            if (last?.Value.Span.SequenceCompareTo(stamp) is >= 0 and var order)
                return new() { Fenced = order != 0 };
            if (result.Range(0).First is not { } stored)
                return await WriteParentAsync(request, last, result.Revision, cancellationToken).ConfigureAwait(false);
            if (!StoreCodec.TryDecode(stored.Value.Span, shard, out var record, out _) || !IsOwner(request, record))
                return new() { Fenced = true };
            (known, isFirst) = (new VersionedShard(record, new Revision(stored.ModRevision)), last is null);
        }

        throw new RpcException(RpcStatusCode.Unavailable, $"the record of shard {shard} keeps changing");

        string Mark() => layout.DatabaseMark(request.Namespace);

        EtcdCompare[] IsNext() => isFirst
            ? [EtcdCompare.Missing(stampKey), EtcdCompare.Missing(Mark())]
            : [EtcdCompare.Value(stampKey).Less(stamp)];

        EtcdTxn Write() => EtcdTxn
            .If([EtcdCompare.ModRevision(recordKey).Equal(known.Revision.Value), .. IsNext()])
            .Then(request.Changes.Count > 0
                ? [EtcdOp.PutShared(stampKey, stamp), .. ChangesOf(request, known.Record.Range)]
                : [EtcdOp.Get(stampKey), EtcdOp.Put(stampKey, stamp)]);

        WriteValuesResponse Wrote(long at, RangeResult? before)
        {
            // Beside a table, only the stamp has a history.
            if (table is null)
                history.Wrote(request.Changes.Count + 1, bytes, at);
            else
                history.Wrote(1, stamp.Length, at);
            return new() { Previous = before?.First is { } former ? ValueCodec.ReadStamp(former.Value.Span) : null };
        }
    }

    /// <summary>Writes for a shard that has no record at a revision.</summary>
    private async Task<WriteValuesResponse> WriteParentAsync(
        WriteValuesRequest request, Kv? lastStamp, long revision, CancellationToken cancellationToken)
    {
        if (lastStamp is not { } last
            || await parents.FindAsync(request, last, revision, cancellationToken).ConfigureAwait(false)
                is not var (conditions, range))
            return new() { Fenced = true };
        var stamp = ValueCodec.StampOf(request.Generation, request.Sequence);
        var txn = EtcdTxn.If(conditions)
            .Then([EtcdOp.PutShared(last.Key, stamp), .. ChangesOf(request, range)])
            .Else(EtcdOp.Get(last.Key));
        var result = await store.TxnAsync(txn, cancellationToken).ConfigureAwait(false);
        if (!result.Succeeded)
            return new() { Fenced = result.Range(0).First?.Value.Span.SequenceEqual(stamp) != true };
        history.Wrote(request.Changes.Count + 1, request.CalculateSize(), result.Revision);
        return new();
    }

    /// <summary>Only the owner knows the sizes of the values that it replaces. An earlier version sets neither flag.
    /// </summary>
    private bool FitsFullStore(WriteValuesRequest request) =>
        request.FreesSpace || (request.UsesReserve && options.HasReserveForValues?.Invoke() == true);

    private static bool IsOwner(WriteValuesRequest request, ShardRecord? record) =>
        record?.Generation.Value == request.Generation;

    private IEnumerable<EtcdOp> ChangesOf(WriteValuesRequest request, HashRange range)
    {
        var prefix = layout.ValuePrefix(request.Namespace);
        foreach (var change in request.Changes)
        {
            Require(range.Contains(KeyHash.Of(change.Key)), "keys of its own shard");
            var key = prefix + ValueCodec.PathOf(change);
            yield return change.HasValue ? EtcdOp.PutShared(key, ValueCodec.ContentOf(change)) : EtcdOp.Delete(key);
        }
    }

    private TableWrite TableWriteOf(WriteValuesRequest request, VersionedShard shard, byte[] stamp)
    {
        var changes = new (ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte>? Content)[request.Changes.Count];
        for (var index = 0; index < changes.Length; index++)
        {
            var change = request.Changes[index];
            var hash = KeyHash.Of(change.Key);
            Require(shard.Record.Range.Contains(hash), "keys of its own shard");
            changes[index].Key = TableKey.Of(hash, change.Key, change.Name);
            if (change.HasValue)
                changes[index].Content = ValueCodec.ContentOf(change);
        }

        return new TableWrite(
            layout.ValuePrefix(request.Namespace),
            layout.Shard(request.Namespace, shard.Record.Shard),
            shard.Revision.Value,
            layout.StampPrefix(request.Namespace) + request.Shard,
            stamp,
            changes);
    }

    public static void Require(bool holds, string what)
    {
        if (!holds)
            throw new RpcException(RpcStatusCode.InvalidArgument, $"a request about values needs {what}");
    }

    public static RpcException StatusOf(EtcdException failure) =>
        new(failure.OutcomeUnknown ? RpcStatusCode.Unavailable : failure.Code, failure.Message);
}
