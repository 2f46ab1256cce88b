using System.Collections.Concurrent;
using Divvy.Client.Hosting.StateTransfer;
using Divvy.Core.Identity;

namespace Divvy.Client.Hosting;

/// <summary>Calls all handlers of a namespace: in order when a shard comes, in reverse when it goes.</summary>
/// <remarks>When one handler fails, the call is retried or called off as a whole. So the handlers that had succeeded
/// are first taken back to where they were, with calls that the contract of <see cref="IShardHandler"/> allows. As
/// after a move that is called off, the token of an activation is cancelled before the next one.</remarks>
internal sealed class CompositeHandler(IReadOnlyList<IShardHandler> registered) : IHandlerWrapper
{
    private readonly string[] names = [.. registered.Select(handler => handler.GetType().ToString())];
    private readonly List<GuardedHandler> handlers = [.. registered.Select(handler => new GuardedHandler(handler))];

    /// <summary>Ends the last activation of a shard in a handler. They are not disposed, as they have no timer.
    /// </summary>
    private readonly ConcurrentDictionary<(ShardId Shard, int Handler), CancellationTokenSource> activations = [];

    public IReadOnlyList<IShardHandler> Wrapped => registered;

    public async ValueTask PrepareAddAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        foreach (var handler in handlers)
            await handler.PrepareAddAsync(shard, cancellationToken).ConfigureAwait(false);
    }

    public ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken) =>
        ActivateAsync(
            shard, (i, own) => handlers[i].AddAsync(own, PartOf(state, i), cancellationToken), cancellationToken);

    public ValueTask InheritAsync(
        ShardContext shard, IReadOnlyList<FormerShard> former, CancellationToken cancellationToken) =>
        ActivateAsync(
            shard,
            (i, own) => handlers[i].InheritAsync(
                own, [.. former.Select(one => one with { State = PartOf(one.State, i) })], cancellationToken),
            cancellationToken);

    public async ValueTask<HandOver?> PrepareDropAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        var states = new HandOver?[handlers.Count];
        var next = handlers.Count - 1;
        try
        {
            for (; next >= 0; next--)
                states[next] = await handlers[next].PrepareDropAsync(shard, cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            for (var done = next + 1; done < handlers.Count; done++)
            {
                await EndActivationAsync(shard, done).ConfigureAwait(false);
                var own = BeginActivation(shard, done);
                await handlers[done].AddAsync(own, states[done], cancellationToken).ConfigureAwait(false);
            }
            throw;
        }
        return states is [var only] ? only : HandOverEnvelope.Pack(names.Zip(states));
    }

    public ValueTask DropAsync(ShardContext shard, CancellationToken cancellationToken) =>
        DropAsync(shard, handlers.Count - 1, cancellationToken);

    private async ValueTask DropAsync(ShardContext shard, int last, CancellationToken cancellationToken)
    {
        if (last < 0)
            return;
        activations.TryRemove((shard.Shard, last), out _);
        try
        {
            await handlers[last].DropAsync(shard, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            await DropAsync(shard, last - 1, cancellationToken).ConfigureAwait(false);
        }
    }

    private async ValueTask ActivateAsync(
        ShardContext shard, Func<int, ShardContext, ValueTask> activate, CancellationToken cancellationToken)
    {
        var next = 0;
        try
        {
            for (; next < handlers.Count; next++)
                await activate(next, BeginActivation(shard, next)).ConfigureAwait(false);
        }
        catch
        {
            for (var done = next - 1; done >= 0; done--)
            {
                await handlers[done].PrepareDropAsync(shard, cancellationToken).ConfigureAwait(false);
                await EndActivationAsync(shard, done).ConfigureAwait(false);
            }
            throw;
        }
    }

    /// <summary>A single handler is never rolled back.</summary>
    private ShardContext BeginActivation(ShardContext shard, int index)
    {
        if (handlers.Count == 1)
            return shard;
        var rolledBack = activations.GetOrAdd((shard.Shard, index), static _ => new());
        return shard.EndingWith(rolledBack.Token);
    }

    private Task EndActivationAsync(ShardContext shard, int index) =>
        activations.TryRemove((shard.Shard, index), out var rolledBack)
            ? rolledBack.CancelSafelyAsync()
            : Task.CompletedTask;

    private HandOver? PartOf(HandOver? state, int index) => HandOverEnvelope.Unpack(state, names[index], index == 0);
}
