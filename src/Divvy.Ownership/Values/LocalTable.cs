using Divvy.Rpc;

namespace Divvy.Coordination.Values;

/// <summary>One namespace's table in the member of this process.</summary>
/// <param name="tables">The member's tables.</param>
/// <param name="prefix">The prefix of the namespace's values.</param>
/// <param name="stampPrefix">The prefix of its shards' stamps.</param>
internal sealed class LocalTable(IValueTables tables, string prefix, string stampPrefix) : ILocalTable
{
    public (long Generation, long Sequence) StampOf(string shard)
    {
        var stamp = ValueCodec.ReadStamp(tables.ReadKey(stampPrefix + shard).Span);
        return (stamp.Generation, stamp.Sequence);
    }

    public void Read(byte[] first, byte[]? end, TableVisitor visit) => tables.Read(prefix, first, end, visit);

    public List<(long Ms, byte[] Key)> FindDue(
        (ulong First, ulong Last) hashes, (long Ms, byte[]? Key) after, long untilMs, int count) =>
        tables.FindDue(prefix, hashes, after, untilMs, count);

    public void ProposeTogether(Action startWrites) => tables.ProposeTogether(startWrites);
}
