namespace Divvy.Rpc;

/// <summary>The complete value table of one namespace, for an owner in the process of a store member. It shows what
/// that member has applied, and keeps its last state after the member has stopped. Thread-safe.</summary>
internal interface ILocalTable
{
    /// <summary>The stamp of a shard's last claim or batch. Zero: it has none.</summary>
    (long Generation, long Sequence) StampOf(string shard);

    /// <inheritdoc cref="IValueTables.Read"/>
    void Read(byte[] first, byte[]? end, TableVisitor visit);

    /// <inheritdoc cref="IValueTables.FindDue"/>
    List<(long Ms, byte[] Key)> FindDue(
        (ulong First, ulong Last) hashes, (long Ms, byte[]? Key) after, long untilMs, int count);

    /// <inheritdoc cref="IValueTables.ProposeTogether"/>
    void ProposeTogether(Action startWrites);
}
