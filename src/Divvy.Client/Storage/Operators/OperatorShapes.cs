using Divvy.Client.Hosting;
using Divvy.Rpc.Sharding;
using Divvy.StorageFormats.Shapes;
using Google.Protobuf;

namespace Divvy.Client.Storage;

/// <summary>Reads the record of shapes for an operator, and joins that of an export with it. It needs no shard.
/// Thread-safe.</summary>
internal sealed class OperatorShapes(ShardHost host, OpenShards shards)
{
    public async Task<OperatorResponse> RunAsync(ShapesOrder order, CancellationToken cancellationToken)
    {
        if (shards.ShapeGuard is not { } guard)
            return Failed(OperatorOutcome.Retry, "it has not started");
        try
        {
            await guard.RefreshAsync(cancellationToken).ConfigureAwait(false);
            var scope = guard.Storage.RequireScope();
            var seen = await guard.Storage.ReadAsync(scope).ConfigureAwait(false);
            return order.Exported.IsEmpty
                ? new() { Outcome = OperatorOutcome.Done, Shapes = ByteString.CopyFrom(seen.Packed) }
                : await ImportAsync(order, guard.Storage, scope, seen).ConfigureAwait(false);
        }
        catch (ShardStoreException failure)
        {
            return Failed(OperatorOutcome.Retry, failure.Message);
        }
        catch (Exception failure) when (failure is InvalidDataException or InvalidOperationException)
        {
            return Failed(OperatorOutcome.Rejected, failure.SafeMessage());
        }
    }

    private static OperatorResponse Failed(OperatorOutcome outcome, string cause) =>
        new() { Outcome = outcome, Cause = cause };

    private async Task<OperatorResponse> ImportAsync(
        ShapesOrder order, ShapeStorage storage, AdmissionScope scope, ShapeReading seen)
    {
        if (shards.ShapeRejection is not null)
            return Failed(OperatorOutcome.Retry, "its build does not fit the stored data");
        var target = ShapeRecord.Unpack(seen.Packed);
        var applicant = seen.Inform(shards.Shapes.ApplicantOf(scope.Session, host.InstanceId.Value), target);
        var exported = ShapeRecord.Unpack(order.Exported.Span);
        var verdict = ShapeImport.Decide(target, exported, applicant);
        if (verdict.Rejection is { } causes)
            return Failed(OperatorOutcome.Rejected, $"{causes} {ShapeAdvice.Of(host.Namespace, causes)}");
        // The requests whose records an export of 0.4.0 has can still be repeated.
        var record = ShapeImport.KeepEventFloor(seen.NoteVersion4(verdict.Record, exported), target, exported);
        if (ReferenceEquals(record, target) || (verdict.NeedsEmptyTarget && !order.IsEmpty))
            return new() { Outcome = OperatorOutcome.Done, NeedsEmptyNamespace = verdict.NeedsEmptyTarget };
        var packed = record.Pack();
        if (packed.Length > ShapeRecord.MaxPackedBytes)
            return Failed(OperatorOutcome.TooLarge, "the record of the stored shapes would be too large");
        return await storage.SwapAsync(scope, seen.Packed, packed).ConfigureAwait(false)
            ? new() { Outcome = OperatorOutcome.Done }
            : Failed(OperatorOutcome.Retry, "the record of the stored shapes has just changed");
    }
}
