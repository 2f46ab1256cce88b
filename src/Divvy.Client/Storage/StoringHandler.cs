using Divvy.Client.Hosting;

namespace Divvy.Client.Storage;

/// <summary>Has a shard's values there from before the application's handler takes it up until after it has given it
/// away.</summary>
internal sealed class StoringHandler(IShardHandler inner, OpenShards shards, Func<bool> isListed) : IHandlerWrapper
{
    public IReadOnlyList<IShardHandler> Wrapped => [inner];

    public async ValueTask PrepareAddAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        if (isListed())
        {
            throw new InvalidOperationException(
                $"A ShardStore finds shards by keys, but namespace {shard.Namespace} lists its shards by name.");
        }

        await shards.Lifecycle.AdmitAsync(shard, cancellationToken).ConfigureAwait(false);
        await inner.PrepareAddAsync(shard, cancellationToken).ConfigureAwait(false);
        // Last, so that the fewest values change before the switch.
        await shards.Lifecycle.PrepareAsync(shard, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken)
    {
        await shards.Lifecycle.OpenAsync(shard, cancellationToken).ConfigureAwait(false);
        await inner.AddAsync(shard, state, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask InheritAsync(
        ShardContext shard, IReadOnlyList<FormerShard> former, CancellationToken cancellationToken)
    {
        await shards.Lifecycle.OpenAsync(shard, cancellationToken).ConfigureAwait(false);
        await inner.InheritAsync(shard, former, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<HandOver?> PrepareDropAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        var state = await inner.PrepareDropAsync(shard, cancellationToken).ConfigureAwait(false);
        await shards.Lifecycle.HandOffAsync(shard, cancellationToken).ConfigureAwait(false);
        return state;
    }

    public ValueTask DropAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        shards.Lifecycle.Drop(shard);
        return inner.DropAsync(shard, cancellationToken);
    }
}
