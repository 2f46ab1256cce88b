using System.Runtime.CompilerServices;
using System.Text;
using Divvy.Consensus.Mvcc;
using Divvy.Rpc;
using Divvy.Store.Node;
using Divvy.Store.Replication;

namespace Divvy.Store.Services;

/// <summary>Gives the server in a member's process access to the member's value tables. Thread-safe.</summary>
internal sealed class MemberValueTables(StoreNode node, DirectWriter writer) : IValueTables
{
    /// <summary>Once there is a table, no member of an earlier release can follow the log.</summary>
    private bool HasAnyTable
    {
        get
        {
            lock (node.State.Gate)
                return Tables.All.Count > 0;
        }
    }

    /// <summary>Read it under the state's lock.</summary>
    private ValueTables Tables => node.State.Machine.Mvcc.Tables;

    public bool IsComplete(string prefix)
    {
        lock (node.State.Gate)
            return Tables.Find(BytesOf(prefix))?.IsComplete == true;
    }

    public async Task<(long Revision, int Count, int Bytes)?> TryMoveAsync(string prefix, int maxKeys)
    {
        if (!HasAnyTable && !await node.Version.AllKnowValueTablesAsync().ConfigureAwait(false))
            return null;
        var result = await writer.TryProposeAsync(new MoveValuesCommand(BytesOf(prefix), maxKeys))
            .ConfigureAwait(false);
        return result is MoveValuesResult moved ? (moved.Revision, moved.Count, moved.Bytes) : null;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<long?> TryWriteAsync(TableWrite write)
    {
        var command = new WriteValuesCommand(
            write.Prefix, write.RecordKey, write.RecordRevision, write.StampKey, write.Stamp, write.Changes);
        var result = await writer.TryProposeAsync(command).ConfigureAwait(false);
        return result is TxnResult { Succeeded: true } done ? done.Revision : null;
    }

    public void ProposeTogether(Action startWrites)
    {
        HeldWakes.Begin();
        try
        {
            startWrites();
        }
        finally
        {
            HeldWakes.End();
        }
    }

    public ReadOnlyMemory<byte> ReadKey(byte[] key)
    {
        KeyRecord? record;
        lock (node.State.Gate)
            node.State.Machine.Mvcc.Get(key, 0, out record);
        return record?.Value ?? default;
    }

    public void Read(byte[] prefix, byte[] first, byte[]? end, TableVisitor visit)
    {
        lock (node.State.Gate)
            Tables.Find(prefix)!.Visit(first, end, visit.Invoke);
    }

    public List<(long Ms, byte[] Key)> FindDue(
        string prefix, (ulong First, ulong Last) hashes, (long Ms, byte[]? Key) after, long untilMs, int count)
    {
        lock (node.State.Gate)
            return Tables.Find(BytesOf(prefix))!.Due.Find(hashes, after, untilMs, count);
    }

    private static byte[] BytesOf(string text) => Encoding.UTF8.GetBytes(text);
}
