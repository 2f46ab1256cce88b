using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.Records;
using Google.Protobuf;

namespace Divvy.Entities.Projections;

/// <summary>Keeps the <see cref="FillRecord"/>s and <see cref="TargetClaim"/>s, at the owner of their key. Each
/// operation is one transaction.</summary>
internal static class FillRecords
{
    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    public static Task<EntityReply> HandleAsync(
        EntityContext context, OpenShard shard, FillOperation operation, CancellationToken cancellationToken) =>
        shard.TransactAsync(FillRecord.Key, transaction => Apply(context, transaction, operation), cancellationToken);

    private static EntityReply Apply(EntityContext context, ShardTransaction transaction, FillOperation operation)
    {
        var key = new StateKey(FillRecord.Key, FillRecord.NameOf(operation.Projection));
        var stored = ValueNames.IsName(operation.Projection) ? transaction.Find(key) : null;
        var isKnown = stored is not null || context.Projections.Any(one => one.Name == operation.Projection);
        if (!isKnown && operation is { Report: null, Claim: null })
            return EntityReply.Failed(Outcome.UnknownMethod, "The namespace has no projection with this name.");
        if (operation.Rebuild)
        {
            transaction.Remove(key);
            return new() { Fill = new() };
        }

        var record = stored is null
            ? new FillRecord { Build = context.Transport.Random.NextInt64(), NeedsClaim = true }
            : FillRecord.Parser.ParseFrom(stored.Memory.Span);
        if (operation.Claim is not null)
            return Claim(transaction, operation, record);
        if (operation.Report is not { } report)
            return new() { Fill = record };
        var next = FillRanges.Apply(record, report);
        if (!next.Equals(record))
            transaction.Store(key, new(next.ToByteArray(), 0));
        var reply = new FillRecord { Build = next.Build };
        if (FillRanges.FindUnfilled(next, report.Shard) is { } unfilled)
            reply.Ranges.Add(unfilled);
        return new() { Fill = reply };
    }

    private static EntityReply Claim(ShardTransaction transaction, FillOperation operation, FillRecord record)
    {
        var key = new StateKey(FillRecord.Key, TargetClaim.NameOf(operation.Projection));
        var claim = transaction.Find(key) is { } stored ? TargetClaim.Parser.ParseFrom(stored.Memory.Span) : new();
        var (next, rebuilds) = ClaimPolicy.Decide(claim, record, operation.Claim);
        if (!next.Equals(claim))
            transaction.Store(key, new(next.ToByteArray(), 0));
        if (rebuilds)
            transaction.Remove(new StateKey(FillRecord.Key, FillRecord.NameOf(operation.Projection)));
        return new() { TargetClaim = next };
    }
}
