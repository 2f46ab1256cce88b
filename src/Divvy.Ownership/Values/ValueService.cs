using Divvy.Client.Etcd;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Mirror;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;

namespace Divvy.Ownership.Values;

/// <summary>Reads the values of shards for their owners, and releases a namespace to a database.
/// <see cref="ValueWriter"/> writes them. Thread-safe.</summary>
internal sealed class ValueService(IEtcdClient store, StoreLayout layout, StoreMirror mirror, TableSwitch tables)
{
    private const int PageSize = 500;

    private readonly EngineSwitch engines = new(store, layout);
    private readonly ScanWindows windows = new(PageSize);

    /// <summary>The table of a namespace that this server knows, if it is complete.</summary>
    public ILocalTable? FindTable(string space) =>
        mirror.Current.Get(space).Shards.Count > 0 ? tables.Find(space) : null;

    public async ValueTask<ReadValuesResponse> ReadAsync(ReadValuesRequest request, RpcServerContext context)
    {
        Require(StoreLayout.IsName(request.Namespace), "a namespace");
        Require(request.Hashes.Count <= ValueMethods.MaxChanges, $"at most {ValueMethods.MaxChanges} hashes");
        Require(request.Names.Count <= ValueMethods.MaxChanges, $"at most {ValueMethods.MaxChanges} ranges of names");
        RequireCluster(request.Cluster, mirror);
        if (DuePages.CanRead(request) && FindTable(request.Namespace) is { } table)
            return await ReadDueAsync(table, request, context).ConfigureAwait(false);
        return await ReadUpToAsync(request, windows.EndOf(request), context).ConfigureAwait(false);
    }

    /// <summary>An owner's list of servers can include one of another cluster, which must not answer for its values.
    /// </summary>
    /// <exception cref="RpcException">The request names another cluster.</exception>
    public static void RequireCluster(string cluster, StoreMirror mirror)
    {
        if (cluster.Length > 0 && cluster != mirror.Current.Cluster.Id)
            throw new RpcException(RpcStatusCode.Unavailable, $"this server lacks the store of cluster {cluster}");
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

    private static IEnumerable<EtcdRange> RangesOf(ReadValuesRequest request, ulong lastHash, string prefix) =>
        from span in SpansOf(request, lastHash)
        where string.CompareOrdinal(request.From, span.End) < 0
        let start = string.CompareOrdinal(request.From, span.First) > 0 ? request.From : span.First
        select EtcdRange.Between(prefix + start, prefix + span.End);

    /// <summary>The wanted paths, in their order. '0' follows the '/' behind a hash or a key.</summary>
    private static IEnumerable<(string First, string End)> SpansOf(ReadValuesRequest request, ulong lastHash)
    {
        if (request.Hashes.Count == 0)
            return [($"{request.FirstHash:x16}", $"{lastHash:x16}0")];
        if (request.Names.Count == 0)
            return request.Hashes.Select(hash => ($"{hash:x16}", $"{hash:x16}0"));
        var spans =
            from names in request.Names
            let key = ValueCodec.PathOfKey(names.Key)
            select (First: $"{key}/{names.First}", End: names.End is "" ? $"{key}0" : $"{key}/{names.End}");
        return spans.OrderBy(span => span.First, StringComparer.Ordinal);
    }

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

    public static void Require(bool holds, string what)
    {
        if (!holds)
            throw new RpcException(RpcStatusCode.InvalidArgument, $"a request about values needs {what}");
    }

    public static RpcException StatusOf(EtcdException failure) =>
        new(failure.OutcomeUnknown ? RpcStatusCode.Unavailable : failure.Code, failure.Message);
}
