namespace Divvy.Deadly;

public sealed class Shards(Bugs bugs) : IShardHandler, IShardCallHandler<string, string>
{
    public ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken)
    {
        if (shard.Shard.Value == "7")
            bugs.Pass(Bugs.Prefix + "activation");
        return default;
    }

    public ValueTask<string> HandleAsync(Shard shard, string request, CancellationToken cancellationToken) => new(bugs.Pass(request));
}
