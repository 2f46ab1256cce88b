using Divvy.Client.Hosting;

namespace Divvy.Client.Tests.Hosting;

public sealed class SplitSupportTests
{
    [Fact]
    public void IsDeclaredBy_OnlyIfEveryHandlerInheritsOrDoesNothing()
    {
        SplitSupport.IsDeclaredBy(new CompositeHandler([])).ShouldBeTrue();
        SplitSupport.IsDeclaredBy(new CompositeHandler([new Empty(), new Inheriting()])).ShouldBeTrue();
        SplitSupport.IsDeclaredBy(new CompositeHandler([new Inheriting(), new Loading()])).ShouldBeFalse();
    }

    private sealed class Empty : IShardHandler;

    private sealed class Loading : IShardHandler
    {
        ValueTask IShardHandler.AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken) => default;
    }

    private sealed class Inheriting : IShardHandler
    {
        public ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken) => default;

        public ValueTask InheritAsync(ShardContext shard, IReadOnlyList<FormerShard> former, CancellationToken cancellationToken) => default;
    }
}
