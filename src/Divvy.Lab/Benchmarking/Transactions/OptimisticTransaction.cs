using Divvy.Lab.Benchmarking.Channels;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Google.Protobuf;

namespace Divvy.Lab.Benchmarking.Transactions;

/// <summary>Software transactional memory: reads keys, writes the first of them, and begins again on a conflict.
/// </summary>
/// <param name="isolation">What a conflict is.</param>
/// <param name="writes">How many of the keys are written.</param>
/// <param name="change">Makes a key's new value of its old one.</param>
internal sealed class OptimisticTransaction(Isolation isolation, int writes, Func<ByteString, ByteString> change)
{
    private bool ReadsOneRevision => isolation >= Isolation.Serializable;

    public async Task RunAsync(CallChannel channel, IReadOnlyList<ByteString> keys)
    {
        var seen = await ReadAsync(channel, keys);
        while (await UnaryCall.MakeAsync(channel, EtcdMethods.Txn, Commit(keys, seen), CancellationToken.None)
            is { Succeeded: false } conflict)
        {
            seen = ReadsOneRevision
                ? new Seen(conflict.Header.Revision, [.. conflict.Responses.Select(answer => answer.ResponseRange)])
                : await ReadAsync(channel, keys);
        }
    }

    private async Task<Seen> ReadAsync(CallChannel channel, IReadOnlyList<ByteString> keys)
    {
        var answers = new List<RangeResponse>();
        var revision = 0L;
        foreach (var key in keys)
        {
            var request = new RangeRequest { Key = key, Revision = revision, Serializable = revision > 0 };
            answers.Add(await UnaryCall.MakeAsync(channel, EtcdMethods.Range, request, CancellationToken.None));
            if (ReadsOneRevision)
                revision = answers[0].Header.Revision;
        }
        return new Seen(revision, answers);
    }

    private TxnRequest Commit(IReadOnlyList<ByteString> keys, Seen seen)
    {
        var commit = new TxnRequest();
        foreach (var (number, key) in keys.Index())
        {
            var found = seen.Answers[number].Kvs.FirstOrDefault();
            if (isolation != Isolation.ReadCommitted)
                commit.Compare.Add(Modified(key, Compare.Types.CompareResult.Equal, found?.ModRevision ?? 0));
            // A commit that fails brings what the next attempt needs.
            if (ReadsOneRevision)
                commit.Failure.Add(new RequestOp { RequestRange = new() { Key = key } });
            if (number >= writes)
                continue;
            if (isolation == Isolation.Snapshot)
                commit.Compare.Add(Modified(key, Compare.Types.CompareResult.Less, seen.Revision + 1));
            var put = new PutRequest { Key = key, Value = change(found?.Value ?? ByteString.Empty) };
            commit.Success.Add(new RequestOp { RequestPut = put });
        }
        return commit;
    }

    private static Compare Modified(ByteString key, Compare.Types.CompareResult relation, long revision) =>
        new() { Key = key, Target = Compare.Types.CompareTarget.Mod, Result = relation, ModRevision = revision };

    private sealed record Seen(long Revision, IReadOnlyList<RangeResponse> Answers);
}
