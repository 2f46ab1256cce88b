using Divvy.Client.Containment;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.Entities.Protocol;
using Divvy.Rpc.Sharding;

namespace Divvy.Entities;

/// <summary>Runs the method of a turn under the host's crash guard (E27 in docs/design/containment.md).</summary>
internal static class GuardedTurn
{
    public static async Task<EntityReply> RunAsync(
        EntityTurn turn, Ticket ticket, Activation activation, StoredValue? stored, CancellationToken cancellationToken)
    {
        EntityReply reply = null!;
        try
        {
            await turn.Context.Guard.RunAsync(turn.Shard.Shard.Shard, NameOf(turn), RunMethodAsync, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (QuarantineException quarantine)
        {
            reply = turn.Source.IsCall
                ? EntityReply.Failed(Outcome.Unavailable, quarantine.Message)
                : EntityReply.Of(quarantine);
        }

        return reply;

        async ValueTask RunMethodAsync(RecordedRun? run)
        {
            ticket.Run = new(turn, activation, stored, hasOwnThread: run is not null) { Recorded = run };
            await ticket.Run;
            reply = await ticket.Run.EndAsync().ConfigureAwait(false);
        }
    }

    private static WorkName NameOf(EntityTurn turn)
    {
        var source = turn.Source;
        return new()
        {
            Kind = source switch
            {
                { IsCall: true } => RunKind.Request,
                { Identity.TimerName: not null } => RunKind.Timer,
                _ => RunKind.Message,
            },
            Key = turn.Key,
            EntityClass = turn.Type,
            Method = $"{turn.Type}.{source.Invocation.Method}",
            Input = KeyHash.Of(source.Invocation.ToReceiptHash().Span),
        };
    }
}
