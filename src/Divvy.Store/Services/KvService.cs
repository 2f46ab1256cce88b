using Divvy.Consensus.Mvcc;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Store.Node;
using Google.Protobuf;

namespace Divvy.Store.Services;

/// <summary>etcdserverpb.KV.</summary>
internal sealed class KvService(
    StoreNode node, CallerResolver callers, HeaderFactory headers, RequestLimits limits)
{
    /// <summary>A message of a streamed range ends with the key that takes it beyond this.</summary>
    private const int ChunkBytes = 512 * 1024;

    public void MapTo(GatedServices services) => services
        .Unary(EtcdMethods.Range, RangeAsync)
        .ServerStream(EtcdMethods.RangeStream, RangeStreamAsync)
        .Unary(EtcdMethods.Put, PutAsync)
        .Unary(EtcdMethods.DeleteRange, DeleteRangeAsync)
        .Unary(EtcdMethods.Txn, TxnAsync)
        .Unary(EtcdMethods.Compact, CompactAsync);

    private async ValueTask<RangeResponse> RangeAsync(RangeRequest request, RpcServerContext context)
    {
        var operation = request.ToOperation();
        var result = await ReadRangeAsync(operation, request.Serializable, context).ConfigureAwait(false);
        return result.ToResponse(operation, headers.At(result.Revision));
    }

    /// <summary>The merged messages equal the response to a range. Only the last has a header and a count.</summary>
    private async ValueTask RangeStreamAsync(
        RangeRequest request, IRpcWriter<RangeStreamResponse> responses, RpcServerContext context)
    {
        var operation = request.ToOperation();
        Check(operation);
        if (operation is not ({ Order: SortOrder.None } or { Order: SortOrder.Ascend, Target: SortTarget.Key }))
            throw new RpcException(RpcStatusCode.Unimplemented, "RangeStream does not support custom sort orders");
        if (operation.FiltersByRevision)
            throw new RpcException(RpcStatusCode.Unimplemented, "RangeStream does not support revision filters");
        var result = await ReadRangeAsync(operation, request.Serializable, context).ConfigureAwait(false);
        var (chunk, bytes) = (new RangeResponse(), 0);
        foreach (var record in result.Records)
        {
            if (bytes >= ChunkBytes)
            {
                await SendAsync(chunk).ConfigureAwait(false);
                (chunk, bytes) = (new RangeResponse(), 0);
            }
            chunk.Kvs.Add(record.ToKeyValue(withValue: !operation.KeysOnly));
            bytes += chunk.Kvs[^1].CalculateSize();
        }
        (chunk.Header, chunk.Count, chunk.More) = (headers.At(result.Revision), result.Count, result.More);
        await SendAsync(chunk).ConfigureAwait(false);

        ValueTask SendAsync(RangeResponse part) =>
            responses.WriteAsync(new RangeStreamResponse { RangeResponse = part }, context.CancellationToken);
    }

    private async ValueTask<RangeResult> ReadRangeAsync(
        RangeOperation operation, bool isSerializable, RpcServerContext context)
    {
        Check(operation);
        await SeeWhatWasAcknowledgedAsync(isSerializable, context).ConfigureAwait(false);
        var began = node.Now;
        RangeResult? result = null;
        try
        {
            return result = (RangeResult)await ReadAsync(operation, context).ConfigureAwait(false);
        }
        finally
        {
            node.Metrics.Ranges.Observe(result is null ? 0ul : 1, (node.Now - began).TotalSeconds);
        }
    }

    /// <summary>Anywhere, for a linearizable read; by this member before it was restarted, for a serializable
    /// one. A barrier has its own time limit, and asking for the call's token is costly.</summary>
    private ValueTask SeeWhatWasAcknowledgedAsync(bool isSerializable, RpcServerContext context) =>
        isSerializable
            ? node.WhenCaughtUpAsync(context.CancellationToken)
            : node.ReadBarrierAsync(CancellationToken.None);

    private async ValueTask<PutResponse> PutAsync(PutRequest request, RpcServerContext context)
    {
        var operation = request.ToOperation();
        var result = (PutResult)await WriteAsync(request, operation, context).ConfigureAwait(false);
        return result.ToResponse(headers.At(result.Revision));
    }

    private async ValueTask<DeleteRangeResponse> DeleteRangeAsync(
        DeleteRangeRequest request, RpcServerContext context)
    {
        var operation = request.ToOperation();
        var result = (DeleteRangeResult)await WriteAsync(request, operation, context).ConfigureAwait(false);
        return result.ToResponse(headers.At(result.Revision));
    }

    private async ValueTask<TxnResponse> TxnAsync(TxnRequest request, RpcServerContext context)
    {
        var operation = request.ToOperation();
        MvccResult result;
        if (operation.IsReadOnly)
        {
            Check(operation);
            await SeeWhatWasAcknowledgedAsync(request.IsSerializable(), context).ConfigureAwait(false);
            result = await ReadAsync(operation, context).ConfigureAwait(false);
        }
        else
        {
            result = await WriteAsync(request, operation, context).ConfigureAwait(false);
        }
        return ((TxnResult)result).ToResponse(headers.At(result.Revision));
    }

    private async ValueTask<CompactionResponse> CompactAsync(
        CompactionRequest request, RpcServerContext context)
    {
        var command = new CompactCommand(request.Revision);
        var result = await ProposeAsync(command, context).ConfigureAwait(false);
        if (request.Physical)
            await node.Records.CompactedAsync(context.CancellationToken).ConfigureAwait(false);
        return new CompactionResponse { Header = headers.At(result.Revision) };
    }

    private async ValueTask<MvccResult> WriteAsync(
        IMessage request, MvccOperation operation, RpcServerContext context)
    {
        Check(operation);
        if (request.CalculateSize() > limits.MaxBytes)
            throw EtcdErrors.RequestTooLarge();
        if (operation is PutOperation or TxnOperation)
            await node.CheckRoomAsync().ConfigureAwait(false);
        return await ProposeAsync(operation, context).ConfigureAwait(false);
    }

    private async ValueTask<MvccResult> ReadAsync(MvccOperation operation, RpcServerContext context)
    {
        var result = (MvccResult)await callers.RunAsync(
            static (caller, at) => ValueTask.FromResult(at.operation is TxnOperation txn
                ? at.node.State.Read(txn, caller)
                : at.node.State.Range((RangeOperation)at.operation, caller)),
            (node, operation),
            context).ConfigureAwait(false);
        EtcdErrors.ThrowIfRefused(result.Outcome);
        return result;
    }

    private async ValueTask<MvccResult> ProposeAsync(MvccCommand command, RpcServerContext context)
    {
        var result = (MvccResult)await callers.ProposeAsync(command, context).ConfigureAwait(false);
        EtcdErrors.ThrowIfRefused(result.Outcome);
        return result;
    }

    /// <summary>Values are checked before the log, which members of all versions must apply alike.</summary>
    private void Check(MvccOperation operation)
    {
        EtcdErrors.ThrowIfRefused(RequestRules.Check(operation, limits.MaxTxnOperations));
        if (operation is not (TxnOperation or RangeOperation { FiltersByRevision: true }))
            return;
        lock (node.State.Gate)
        {
            if (node.State.Machine.Mvcc.Tables.LackRevisionsFor(operation))
                throw EtcdErrors.ValuesLackRevisions();
        }
    }
}
