using System.Runtime.CompilerServices;
using Divvy.Access.Roles;
using Divvy.Client.Etcd;
using Divvy.Coordination;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Mirror;
using Divvy.Core.Assignment;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Ownership.Mirror;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using static Divvy.Ownership.Values.ValueService;

namespace Divvy.Ownership.Values;

/// <summary>Stores the claims and batches of the owners of shards (R27). Thread-safe.</summary>
/// <remarks><para>A write has two conditions. The shard's record must still be the one that showed the writer's
/// generation, which fences former owners. And the shard's stamp, which is the generation and sequence number of its
/// last write, must be lower than that of this write. So a retry or a late copy changes nothing.</para>
/// <para>A batch is first written with the record from this server's mirror: as a command of the value table, or else
/// in a transaction that it shares with other shards. Claims, and batches whose conditions have failed, use a
/// transaction that also reads the reason. The parent of a split or merge has no record, and is fenced by
/// <see cref="ParentFence"/>. Nothing is retried here: that is up to the owner.</para>
/// <para>A restored store has the former records again, so those conditions hold there for an owner whose memory is
/// ahead of it. So a transaction also needs the owner's previous write and the server's <see cref="LastWrite"/>, and
/// nothing is written from when a restore is known until the generations are raised (D7).</para></remarks>
internal sealed class ValueWriter(
    IEtcdClient store,
    StoreLayout layout,
    StoreMirror mirror,
    HistoryTrimmer history,
    TableSwitch tables,
    CoordinationOptions options)
{
    private static readonly string fewerChanges = $"at most {ValueMethods.MaxChanges} changes";

    private readonly JointWrites joint = new(store, options.WriteDirectly);
    private readonly ParentFence parents = new(layout, mirror);

    private bool IsRestored => mirror.StoreWentBack || mirror.Current.Cluster.Restore is not null;

    public async ValueTask<WriteValuesResponse> WriteAsync(WriteValuesRequest request, RpcServerContext context)
    {
        var setsValues = Validate(request);
        RequireCluster(request.Cluster, mirror);
        if (IsRestored)
            throw Restored();
        if (setsValues && options.HasRoomForValues is { } hasRoom
            && !await hasRoom().ConfigureAwait(false) && !FitsFullStore(request))
            throw FullStoreStatus.Create("delete values, or give the members of the store more memory or quota.");

        var known = FindRecord(request.Namespace, request.Shard);
        var table = IsOwner(request, known.Record) ? tables.Find(request.Namespace) : null;
        var write = new Write(request, table, context);
        try
        {
            if (await TryWriteBatchAsync(write, known).ConfigureAwait(false) is not { } revision)
                return await WriteOrExplainAsync(write, known, context.CancellationToken).ConfigureAwait(false);
            NoteStored(write, revision);
            return new();
        }
        catch (EtcdException failure)
        {
            throw StatusOf(failure);
        }
    }

    /// <inheritdoc cref="RpcServices.WriteTable"/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> TryWriteTableAsync(TableBatch batch)
    {
        try
        {
            if (IsRestored || (options.HasRoomForValues is { } hasRoom && !await hasRoom().ConfigureAwait(false)))
                return false;
            var known = FindRecord(batch.Namespace, batch.Shard);
            if (known.Record?.Generation.Value != batch.Generation || tables.Find(batch.Namespace) is not { } table)
                return false;
            if (await table.TryWriteAsync(batch, known).ConfigureAwait(false) is not { } revision)
                return false;
            history.Wrote(1, ValueCodec.StampBytes, revision);
            return true;
        }
        catch (Exception failure) when (failure is not (RpcException or OutOfMemoryException))
        {
            // The member can stop while its process keeps its shards.
            throw new RpcException(RpcStatusCode.Unknown, failure.Message, inner: failure);
        }
    }

    private static RpcException Restored() => new(
        RpcStatusCode.Unavailable, "the store was restored, and takes no values until its generations are raised");

    /// <summary>Returns whether the request sets any value.</summary>
    private static bool Validate(WriteValuesRequest request)
    {
        Require(StoreLayout.IsName(request.Namespace) && StoreLayout.IsName(request.Shard), "a namespace and a shard");
        Require(request is { Generation: > 0, Sequence: > 0 }, "a generation and a sequence above 0");
        Require(request.Changes.Count <= ValueMethods.MaxChanges, fewerChanges);
        var setsValues = false;
        for (var index = 0; index < request.Changes.Count; index++)
        {
            Require(request.Changes[index].ExpiresMs >= 0, "times of expiry from 0 on");
            setsValues |= request.Changes[index].HasValue;
        }

        return setsValues;
    }

    private VersionedShard FindRecord(string space, string shard) =>
        mirror.Current.Get(space).Shards.GetValueOrDefault(new ShardId(shard));

    /// <summary>Returns the revision, or null if nothing was stored.</summary>
    private ValueTask<long?> TryWriteBatchAsync(Write write, VersionedShard known)
    {
        var request = write.Request;
        if (request.Changes.Count == 0 || write.Bytes > ValueMethods.MaxBytes || !IsOwner(request, known.Record))
            return default;
        if (write.Table is not { } table)
            return new(joint.TryAsync(TransactionOf(write, known, isFirst: false, mirror.LastWrite), write.Bytes));
        // A table's command cannot require the previous write. Only a transaction tells a lag from a loss.
        var hasPrevious = request.Previous == 0
            || table.StampOf(request.Shard).CompareTo((request.Generation, request.Previous)) >= 0;
        return hasPrevious ? table.TryWriteAsync(ValueCodec.BatchOf(request), known) : default;
    }

    /// <summary>Writes under the mirror's record, or else under the one that the store has.</summary>
    private async Task<WriteValuesResponse> WriteOrExplainAsync(
        Write write, VersionedShard known, CancellationToken cancellationToken)
    {
        var result = await WriteAloneAsync(write, known, isFirst: false, cancellationToken).ConfigureAwait(false);
        if (result is (null, var stored, var isFirst))
            result = await WriteAloneAsync(write, stored, isFirst, cancellationToken).ConfigureAwait(false);
        return result.Response ?? throw new RpcException(
            RpcStatusCode.Unavailable, $"the record of shard {write.Request.Shard} keeps changing");
    }

    private async Task<Verdict> WriteAloneAsync(
        Write write, VersionedShard known, bool isFirst, CancellationToken cancellationToken)
    {
        var request = write.Request;
        var shard = new ShardId(request.Shard);
        var earlier = mirror.LastWrite;
        EtcdOp[] look =
        [
            EtcdOp.Get(layout.Shard(request.Namespace, shard)),
            EtcdOp.Get(layout.StampPrefix(request.Namespace) + shard),
            EtcdOp.Get(layout.DatabaseMark(request.Namespace)),
            .. earlier is null ? (EtcdOp[])[] : [EtcdOp.Get(earlier.Key)],
        ];
        var writes = IsOwner(request, known.Record);
        var txn = writes ? TransactionOf(write, known, isFirst, earlier).Else(look) : EtcdTxn.If().Then(look);
        var result = await store.TxnAsync(txn, cancellationToken).ConfigureAwait(false);
        if (writes && result.Succeeded)
        {
            NoteStored(write, result.Revision);
            var previous = request.Changes.Count == 0 ? result.Range(0).First : null;
            return new(new() { Previous = previous is { } former ? ValueCodec.ReadStamp(former.Value.Span) : null });
        }

        if (earlier is not null)
            Verify(earlier, result.Range(3).First, result.Revision);
        if (result.Range(2).First is not null)
            throw EngineSwitch.HasDatabase(request.Namespace);
        var last = result.Range(1).First;
        if (last?.Value.Span.SequenceCompareTo(write.Stamp) is >= 0 and var order)
            return new(new() { Fenced = order != 0 });
        if (result.Range(0).First is not { } stored)
            return new(await WriteParentAsync(request, last, result.Revision, cancellationToken).ConfigureAwait(false));
        if (!StoreCodec.TryDecode(stored.Value.Span, shard, out var record, out _) || !IsOwner(request, record))
            return new(new() { Fenced = true });
        if (write.Floor is { } floor && !(last?.Value.Span.SequenceCompareTo(floor) > 0))
            throw ReportLoss(write);
        return new(null, new(record, new Revision(stored.ModRevision)), IsFirst: last is null);
    }

    /// <summary>The server stops, so that no other owner accepts what the lost write has caused. A caller that hosts
    /// only some namespaces cannot stop it for the others.</summary>
    private RpcException ReportLoss(Write write)
    {
        if (options.HasDurableStore && write.Context.FindFeature<Caller>()?.May(AccessRole.Host, null) != false)
            mirror.NoteLoss();
        return Restored();
    }

    /// <exception cref="RpcException">The store has lost the write.</exception>
    private void Verify(LastWrite earlier, Kv? found, long revision)
    {
        if (earlier.IsLost(found, revision))
            throw Restored();
        if (found is null)
            mirror.ForgetWrite(earlier);
    }

    /// <summary>A claim has no changes, and reads the former stamp. The first write of a shard fences its parents.
    /// </summary>
    private EtcdTxn TransactionOf(Write write, VersionedShard known, bool isFirst, LastWrite? earlier)
    {
        var request = write.Request;
        var stamp = write.Stamp;
        var stamps = layout.StampPrefix(request.Namespace);
        var stampKey = stamps + request.Shard;
        var recordKey = layout.Shard(request.Namespace, new(request.Shard));
        EtcdCompare[] isNext = isFirst
            ? [EtcdCompare.Missing(stampKey), EtcdCompare.Missing(layout.DatabaseMark(request.Namespace))]
            : [EtcdCompare.Value(stampKey).Less(stamp)];
        EtcdCompare[] isSameHistory =
        [
            .. earlier is null ? (EtcdCompare[])[] : [earlier.IsKept],
            .. write.Floor is { } floor ? [EtcdCompare.Value(stampKey).Greater(floor)] : (EtcdCompare[])[],
        ];
        var txn = EtcdTxn
            .If([EtcdCompare.ModRevision(recordKey).Equal(known.Revision.Value), .. isNext, .. isSameHistory])
            .Then(request.Changes.Count > 0
                ? [EtcdOp.PutShared(stampKey, stamp), .. ChangesOf(request, known.Record.Range)]
                : [EtcdOp.Get(stampKey), EtcdOp.Put(stampKey, stamp)]);
        return isFirst ? txn.Then(known.Record.Parents.Select(parent => EtcdOp.Delete(stamps + parent))) : txn;
    }

    /// <summary>Beside a table, only the stamp has a history.</summary>
    private void NoteStored(Write write, long revision)
    {
        if (write.Table is not null)
        {
            history.Wrote(1, ValueCodec.StampBytes, revision);
            return;
        }

        history.Wrote(write.Request.Changes.Count + 1, write.Bytes, revision);
        mirror.NoteWrite(new(layout.StampPrefix(write.Request.Namespace) + write.Request.Shard, revision));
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

    /// <summary>The result of one transaction.</summary>
    /// <param name="Response">Null: the writer is the owner, but the conditions were outdated.</param>
    /// <param name="Stored">The shard's record in that case.</param>
    /// <param name="IsFirst">Whether the shard then has no stamp.</param>
    private readonly record struct Verdict(
        WriteValuesResponse? Response, VersionedShard Stored = default, bool IsFirst = false);

    /// <summary>A request, with what all its attempts share.</summary>
    private readonly record struct Write(WriteValuesRequest Request, LocalTable? Table, RpcServerContext Context)
    {
        /// <summary>The shard's stamp is above this if the store has the owner's previous write. Null: the owner has
        /// not named one.</summary>
        public byte[]? Floor =>
            Request.Previous > 0 ? ValueCodec.StampOf(Request.Generation, Request.Previous - 1) : null;

        public byte[] Stamp { get; } = ValueCodec.StampOf(Request.Generation, Request.Sequence);

        public int Bytes { get; } = Request.CalculateSize();
    }
}
