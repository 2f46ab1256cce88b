using Divvy.Entities.Protocol;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>What a caller without the role <c>host</c> may send (docs/operate/trust.md, "Requests to entities"). Every
/// operation and field that is not listed here is reserved for hosts.</summary>
internal static class CallerFields
{
    private const int EpochDigits = 16;

    private static readonly AllowedFields invocation = new(
        Invocation.MethodFieldNumber, Invocation.ArgumentsFieldNumber, Invocation.DefaultArgumentsFieldNumber)
    {
        [Invocation.ContextFieldNumber] = new(
            CallerContext.TenantFieldNumber, CallerContext.UserFieldNumber, CallerContext.CorrelationIdFieldNumber,
            CallerContext.ValuesFieldNumber),
    };

    private static readonly int[] onceFields =
    [
        Once.NameFieldNumber, Once.IdFieldNumber, Once.GenerationFieldNumber, Once.IsLastingFieldNumber,
        Once.ClusterFieldNumber, Once.SequenceFieldNumber, Once.IsResentFieldNumber, Once.RecordFieldNumber,
        Once.IsOptionalFieldNumber, Once.CauseFieldNumber, Once.KeyNameFieldNumber, Once.IsOfRequestFieldNumber,
        Once.IsCheckedFieldNumber, Once.PathFieldNumber, Once.CredentialsFieldNumber, Once.RetentionMsFieldNumber,
        Once.IsOfFilterFieldNumber,
    ];

    /// <summary>The caller can be an entity of another namespace, so it has a chain and a lane.</summary>
    private static readonly AllowedFields call = new(
        Call.PageFieldNumber, Call.SlotFieldNumber, Call.NumberFieldNumber, Call.RetryWindowMsFieldNumber,
        Call.ChainFieldNumber)
    {
        [Call.InvocationFieldNumber] = invocation,
        [Call.OnceFieldNumber] = new(onceFields) { [Once.TurnFieldNumber] = new(onceFields) },
    };

    /// <summary>A record of a log, whose reader counts its failed attempts.</summary>
    private static readonly AllowedFields message = new(
        Message.PositionFieldNumber, Message.AttemptsFieldNumber, Message.ErrorFieldNumber, Message.TraceFieldNumber,
        Message.FirstFailedMsFieldNumber)
    {
        [Message.InvocationFieldNumber] = invocation,
        [Message.PartsFieldNumber] = new(PartList.IdFieldNumber, PartList.CountFieldNumber),
    };

    /// <param name="sources">The names of the sources that the hosts read.</param>
    public static AllowedFields OfRequest(IReadOnlyList<string> sources) => new(
        EntityRequest.TypeFieldNumber, EntityRequest.IsRetryFieldNumber, EntityRequest.ProtocolFieldNumber,
        EntityRequest.KeepsJournalFieldNumber, EntityRequest.EventsAfterFieldNumber,
        EntityRequest.EventStampFieldNumber, EntityRequest.ListFromFieldNumber, EntityRequest.ListLimitFieldNumber,
        EntityRequest.ExistsFieldNumber, EntityRequest.AwaitProjectionsFieldNumber, EntityRequest.EraFieldNumber,
        EntityRequest.ShapesFieldNumber, EntityRequest.WaitMsFieldNumber, EntityRequest.HadStateFieldNumber)
    {
        [EntityRequest.CallFieldNumber] = call,
        [EntityRequest.DeliveryFieldNumber] = new(
            Delivery.SentMsFieldNumber, Delivery.KeepMsFieldNumber, Delivery.ReaderFieldNumber)
        {
            [Delivery.SenderFieldNumber] = new() { [Address.KeyFieldNumber] = new(log => CheckLog(log, sources)) },
            [Delivery.MessagesFieldNumber] = message,
        },
        [EntityRequest.RecordFieldNumber] = new(
            RecordOperation.AttemptFieldNumber, RecordOperation.RetentionMsFieldNumber,
            RecordOperation.BeginFieldNumber, RecordOperation.UpdateFieldNumber, RecordOperation.ReadPageFieldNumber,
            RecordOperation.WritePartFieldNumber, RecordOperation.ReadPartFieldNumber),
        [EntityRequest.FillFieldNumber] = new(FillOperation.ProjectionFieldNumber),
        // AddStreamToEntities claims the name of its stream, also in a process that hosts no entities.
        [EntityRequest.SourceFieldNumber] = new(
            SourceOperation.SourceFieldNumber, SourceOperation.PartitionFieldNumber, SourceOperation.ClaimFieldNumber),
        [EntityRequest.PartFieldNumber] = new(PartOperation.WriteFieldNumber),
    };

    /// <summary>A host delivers a partition as <c>SOURCE/PARTITION#EPOCH</c>. One record with that sender and a high
    /// position would make an entity skip the real ones.</summary>
    private static string? CheckLog(string log, IReadOnlyList<string> sources)
    {
        var hasEpoch = log.Length > EpochDigits && log[^(EpochDigits + 1)] == '#';
        return hasEpoch && sources.Any(one => log.StartsWith(SourceCheckpoint.KeyOf(one, ""), StringComparison.Ordinal))
            ? "records in the name of a source that the instances read"
            : null;
    }
}
