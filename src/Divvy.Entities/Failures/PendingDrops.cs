using Divvy.Client.Storage;
using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Drops pending work of one shard for an operator, as <see cref="WorkMachine"/> decides (E22 in
/// docs/design/entities.md). Failures throw <see cref="ShardStoreException"/>.</summary>
/// <remarks><para>An effect is removed, or replaced by the call of its failure handler, in its place in its lane. A
/// timer is changed by a turn, so that a firing in progress ends first.</para>
/// <para>Only its receiver knows whether a message in an outbox is applied already, or half done. Removing it here
/// could therefore refund what has arrived. So the message is only marked, keeps its position, and is delivered after
/// the pause. <see cref="MessageSource"/> then ends it without running its method.</para></remarks>
internal sealed class PendingDrops(EntityContext context, OpenShard shard, TurnRunner turns, PendingSelection selection)
{
    /// <summary>Leaves room for the application in the shard's write queue, and in the queue of an entity.</summary>
    private const int MaxInFlight = 100;

    public async Task<OperatorResponse> DropAsync(IEnumerable<StateEntry> entries)
    {
        List<Result> results = [];
        List<StateKey> single = [];
        foreach (var entry in entries)
        {
            if (selection.Select(entry) is { Group.State: not WorkGroup.Scheduled })
                single.Add(entry.Key);
            if (await selection.OpenBundleAsync(shard, entry).ConfigureAwait(false) is { } bundle)
                results.AddRange(await DropAsync(bundle).ConfigureAwait(false));
        }

        foreach (var chunk in single.Chunk(MaxInFlight))
        {
            var dropped = await Task.WhenAll(chunk.Select(DropAsync)).ConfigureAwait(false);
            results.AddRange(dropped.SelectMany(ofValue => ofValue));
        }

        return new()
        {
            Outcome = OperatorOutcome.Done,
            Changed = results.Count(result => result.Step != WorkStep.Keep),
            Handlers = results.Count(result => result.Step == WorkStep.HandleFailure),
            Kept = results.Count(result => result.Obstacle is not null),
            WhyKept = results.Select(result => result.Obstacle).OfType<string>().FirstOrDefault(""),
        };
    }

    private async Task<List<Result>> DropAsync(StateKey value)
    {
        var (type, kind, rest) = ValueNames.Parse(value.Name)!.Value;
        var entity = new Address { Type = type, Key = value.Key };
        List<Result> results = [];
        try
        {
            if (kind == ValueKind.Timer)
                await DropTimerAsync(entity, rest, results).ConfigureAwait(false);
            else
                results.Add(new(await shard.TransactAsync(value.Key, Drop, default).ConfigureAwait(false)));
        }
        catch (ShardStoreException failure)
            when (failure.Failure is ShardStoreFailure.TooLarge or ShardStoreFailure.Overloaded)
        {
            results.Add(new(WorkStep.Keep, $"At {entity.Text}: {failure.Message}"));
        }

        return results;

        WorkStep Drop(ShardTransaction transaction)
        {
            transaction.IsOfOperator = true;
            if (transaction.Find(value) is not { } stored)
                return WorkStep.Keep;
            return kind == ValueKind.Effect
                ? DropEffect(transaction, entity, value, Message.Parser.ParseFrom(stored.Memory.Span))
                : DropMessage(transaction, type, value, Envelope.Parser.ParseFrom(stored.Memory.Span));
        }
    }

    private async Task<List<Result>> DropAsync(OpenBundle bundle)
    {
        var steps = bundle.Waiting.Select(envelope => MarkAsDropped(bundle.Sender.Type, envelope))
            .Where(step => step != WorkStep.Keep).ToList();
        if (steps.Count == 0)
            return [];
        var packed = bundle.Pack();
        var obstacle = "Its messages were moving into the outbox. Repeat the command.";
        try
        {
            if (await shard.TransactAsync(bundle.Sender.Key, Replace, default).ConfigureAwait(false))
                return steps.ConvertAll(step => new Result(step));
        }
        catch (ShardStoreException failure) when (failure.Failure == ShardStoreFailure.TooLarge)
        {
            obstacle = failure.Message;
        }

        return [.. Enumerable.Repeat(new Result(WorkStep.Keep, $"At {bundle.Sender.Text}: {obstacle}"), steps.Count)];

        bool Replace(ShardTransaction transaction)
        {
            transaction.IsOfOperator = true;
            return bundle.TryReplace(transaction, packed);
        }
    }

    private WorkStep DropMessage(ShardTransaction transaction, string type, StateKey value, Envelope envelope)
    {
        var step = MarkAsDropped(type, envelope);
        if (step != WorkStep.Keep)
            transaction.Store(value, StoredValue.Due(envelope.ToByteArray(), DueTimes.AtOnce(context.NowMs)));
        return step;
    }

    /// <summary>Returns what its receiver will do, unless the message is applied already or half done.</summary>
    private WorkStep MarkAsDropped(string type, Envelope envelope)
    {
        var message = envelope.Message;
        var step = selection.Select(type, envelope) is null ? WorkStep.Keep : Decide(WorkState.OfMessage(message));
        if (step == WorkStep.Keep)
            return step;
        message.Invocation.Method = Invocation.DroppedPrefix + message.Invocation.Method;
        if (selection.SkipsHandler)
            message.OnFailure = null;
        return step;
    }

    private WorkStep DropEffect(ShardTransaction transaction, Address entity, StateKey value, Message effect)
    {
        var step = selection.Select(entity.Type, effect) is null ? WorkStep.Keep : Decide(WorkState.OfEffect(effect));
        if (step == WorkStep.HandleFailure)
            new DroppedWork(context, transaction, entity, Parked.OfEffect(effect, nowMs: 0)).CallHandler(command: 0);
        else if (step == WorkStep.Remove)
            transaction.Remove(value);
        return step;
    }

    /// <summary>A timer that has taken over from a dropped one can be due too.</summary>
    private async Task DropTimerAsync(Address entity, string name, List<Result> results)
    {
        TimerDropSource source;
        do
        {
            source = new(name, selection);
            var turn = turns.NewTurn(entity.Type, entity.Key, source, default);
            turn.IsOfOperator = true;
            turn.IgnoresBegunMark = true;
            var reply = await turns.RunAsync(turn, default).ConfigureAwait(false);
            if (!reply.IsDone)
                throw new ShardStoreException(ShardStoreFailure.Unavailable, reply.Cause);
            results.Add(source.Obstacle is { } why ? new(WorkStep.Keep, $"At {entity.Text}: {why}") : new(source.Step));
        }
        while (source.HasSuccessorTakenOver);
    }

    private WorkStep Decide(WorkState work) =>
        WorkMachine.Next(selection.SkipsHandler ? work with { HasFailureHandler = false } : work, WorkInput.Withdraw);

    /// <param name="Step">What was done with the work.</param>
    /// <param name="Obstacle">Why it was selected but is not dropped; null: that is not the case.</param>
    private readonly record struct Result(WorkStep Step, string? Obstacle = null);
}
