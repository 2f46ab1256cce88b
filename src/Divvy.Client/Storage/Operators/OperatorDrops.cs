using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;

namespace Divvy.Client.Storage;

/// <summary>Drops parked work of one shard for an operator, as <see cref="WorkMachine"/> decides (E22 in
/// docs/design/entities.md). Failures throw <see cref="ShardStoreException"/>.</summary>
/// <remarks>One transaction removes the work and stores the call of its failure handler. It is not a turn, so it works
/// during a pause, and does not wait for a retry that is running. That retry can then no longer commit.</remarks>
/// <param name="shard">The shard.</param>
/// <param name="input"><see cref="WorkInput.Drop"/> or <see cref="WorkInput.Discard"/>.</param>
/// <param name="command">Identifies a command that drops all matching work; 0: it is none.</param>
internal sealed class OperatorDrops(OpenShard shard, WorkInput input, long command = 0)
{
    public static Task<OperatorResponse> DropAsync(OpenShard shard, OperatorDrop order)
    {
        var drops = new OperatorDrops(shard, order.SkipsHandler ? WorkInput.Discard : WorkInput.Drop);
        var value = new StateKey(order.Key, ValueNames.Of(order.Class, ValueKind.Parked, order.Id));
        return drops.DropAsync([value], new(WorkGroup.Parked));
    }

    /// <summary>Drops those of the values that still match, and counts what has become of them.</summary>
    public async Task<OperatorResponse> DropAsync(IEnumerable<StateKey> values, WorkFilter filter)
    {
        var results = await Task.WhenAll(values.Select(value => TryDropAsync(value, filter))).ConfigureAwait(false);
        return new()
        {
            Outcome = OperatorOutcome.Done,
            Changed = results.Count(result => result.Step != WorkStep.Keep),
            Handlers = results.Count(result => result.Step == WorkStep.HandleFailure),
            Kept = results.Count(result => result.Obstacle is not null),
            WhyKept = results.Select(result => result.Obstacle).OfType<string>().FirstOrDefault(""),
        };
    }

    private async Task<Result> TryDropAsync(StateKey value, WorkFilter filter)
    {
        try
        {
            var step = await shard
                .TransactAsync(value.Key, transaction => Drop(transaction, value, filter), CancellationToken.None)
                .ConfigureAwait(false);
            return new(step);
        }
        catch (ShardStoreException failure) when (failure.Failure == ShardStoreFailure.TooLarge)
        {
            return new(WorkStep.Keep, failure.Message);
        }
    }

    private WorkStep Drop(ShardTransaction transaction, StateKey value, WorkFilter filter)
    {
        transaction.IsOfOperator = true;
        // It may have been retried and parked again since it was found.
        if (transaction.Find(value) is not { } stored || !OperatorEntities.Matches(filter, value, stored.Memory))
            return WorkStep.Keep;
        var parked = Parked.Parser.ParseFrom(stored.Memory.Span);
        // A handler that fails is parked within moments, and the operator has not seen that.
        if (command != 0 && parked.Message.DropCommand == command)
            return WorkStep.Keep;
        var entity = new Address { Type = ValueNames.Parse(value.Name)!.Value.Type, Key = value.Key };
        var step = WorkMachine.Next(WorkState.OfParked(parked), input);
        if (step == WorkStep.HandleFailure && !RequireWorker().CallFailureHandler(transaction, entity, parked, command))
            step = WorkStep.Remove;
        new WorkValues(transaction, entity.Type, entity.Key).Apply(value, WorkInput.Discard);
        return step;
    }

    private IShardWorker RequireWorker() =>
        shard.Worker ?? throw new ArgumentException("it hosts no entities, so it cannot run a failure handler");

    /// <param name="Step">What was done with the work.</param>
    /// <param name="Obstacle">Why the call of its handler cannot be stored; null: that is not the case.</param>
    private readonly record struct Result(WorkStep Step, string? Obstacle = null);
}
