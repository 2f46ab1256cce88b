using System.Runtime.CompilerServices;
using Divvy.Client.Storage;
using Divvy.TestKit;

namespace Divvy.Node.Tests.Storage;

/// <summary>Memory can run out while a batch grows, between two changes of one transaction.</summary>
public sealed class TornBatchTests
{
    [Fact]
    public async Task Transaction_ThatIsHalfInItsBatch_IsNotStored()
    {
        await using var bench = new StoreBench();
        var shards = bench.Instance();
        await bench.OwnAsync(shards, 1);
        var shard = shards.All.First();
        var release = new TaskCompletionSource();
        bench.AfterWrite = _ => release.Task;
        shard.Write("sent", transaction => transaction.Set("sent", 1));
        var open = shard.Write("earlier", transaction => transaction.Set("earlier", 1))!;
        IndexOf(open.Changes) = new(new FailsOnce(() => open.Changes.Count == 2)) { [open.Changes[0].Key] = 0 };

        await Should.ThrowAsync<InsufficientMemoryException>(shard.TransactAsync("from", Transfer, default));
        release.SetResult();

        await open.Outcome.Task.Within("the outcome of the batch");
        var next = await bench.OwnAsync(2);
        next.Contains("sent").ShouldBeTrue();
        next.Contains("from").ShouldBeFalse();
    }

    private static bool Transfer(ShardTransaction transaction)
    {
        transaction.Set("from", -1);
        transaction.Set("to", 1);
        return true;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "indexes")]
    private static extern ref Dictionary<StateKey, int>? IndexOf(ChangeSet changes);

    private sealed class FailsOnce(Func<bool> isDue) : IEqualityComparer<StateKey>
    {
        private bool hasFailed;

        public bool Equals(StateKey x, StateKey y) => x.Equals(y);

        public int GetHashCode(StateKey obj)
        {
            FailIfDue();
            return obj.GetHashCode();
        }

        private void FailIfDue()
        {
            if (isDue() && !Interlocked.Exchange(ref hasFailed, true))
                throw new InsufficientMemoryException();
        }
    }
}
