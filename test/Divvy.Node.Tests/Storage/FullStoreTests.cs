using Divvy.Client.Storage;
using Divvy.TestKit;

namespace Divvy.Node.Tests.Storage;

/// <summary>Writes that free space succeed at every limit, and the values stay bounded.</summary>
public sealed class FullStoreTests : IAsyncLifetime
{
    private static readonly string large = new('x', 5_000);

    private readonly StoreBench bench = new();
    private readonly TaskCompletionSource held = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => bench.DisposeAsync().AsTask();

    [Fact]
    public async Task Transact_ThatFreesMoreThanItWrites_Succeeds()
    {
        var store = await FullOfAsync("a", "b");

        await ClearAsync(store, "a");
        await store.SetAsync("b", "shorter");

        await FailsAsync(store.SetAsync("b", "much longer"), ShardStoreFailure.Full);
        (await bench.OwnAsync(2)).ListOwned().ShouldBe([new("a", "~divvy/note"), "b"]);
    }

    [Fact]
    public async Task Transact_BatchedWithRejectedWrites_SucceedsUnlessItHasSeenThem()
    {
        var store = await FullOfAsync("a", "b", "c", "d");
        bench.BeforeWrite = _ => held.Task;
        Task[] growing = [store.SetAsync("new", 1), store.SetAsync(new("c", "more"), 1)];
        Task[] freeing = [ClearAsync(store, "a"), store.DeleteAsync("b")];
        Task[] dependent = [store.DeleteAsync("c"), store.TransactAsync("d", one => one.Contains("new") && one.Delete("d"))];
        var later = store.SetAsync("b", large);

        held.SetResult();

        await Task.WhenAll(freeing).Within("the deletions");
        foreach (var write in growing.Append(later))
            await FailsAsync(write, ShardStoreFailure.Full);
        foreach (var write in dependent)
            await FailsAsync(write, ShardStoreFailure.Unavailable);
        store.ListOwned().ShouldBe([new("a", "~divvy/note"), "c", "d"]);
        (await bench.OwnAsync(2)).ListOwned().ShouldBe([new("a", "~divvy/note"), "c", "d"]);
    }

    [Fact]
    public async Task Delete_BatchedWithWritesThatAnEarlierServerRejects_Succeeds()
    {
        var store = await FullOfAsync("a", "b");
        bench.BeforeWrite = write =>
        {
            write.FreesSpace = false;
            return held.Task;
        };
        Task[] rejected = [store.SetAsync("new", 1), ClearAsync(store, "a")];
        var deletion = store.DeleteAsync("b");

        held.SetResult();

        (await deletion).ShouldBeTrue();
        foreach (var write in rejected)
            await FailsAsync(write, ShardStoreFailure.Full);
    }

    [Fact]
    public async Task Delete_OfAKeyWithConstantRejectedWrites_Succeeds()
    {
        var store = await FullOfAsync("a");
        for (var count = 0; count < FullStoreBackoff.MinRejections; count++)
            await FailsAsync(store.SetAsync("a", large + count), ShardStoreFailure.Full);
        bench.BeforeWrite = _ => held.Task;

        var growing = store.SetAsync("a", large + large);
        var deletion = store.DeleteAsync("a");
        held.SetResult();

        await FailsAsync(growing, ShardStoreFailure.Full);
        (await deletion).ShouldBeTrue();
    }

    [Fact]
    public async Task Set_AfterManyRejections_SucceedsSoonAfterThereIsRoom()
    {
        var store = await FullOfAsync();
        for (var count = 0; count < FullStoreBackoff.MinRejections; count++)
            await FailsAsync(store.SetAsync("a", 1), ShardStoreFailure.Full);

        bench.IsFull = false;
        bench.Time.Advance(TimeSpan.FromMilliseconds(FullStoreBackoff.DelayMs));

        await store.SetAsync("a", 1);
    }

    [Theory]
    [InlineData(ValueLoading.Resident, 1 << 20)]
    [InlineData(ValueLoading.OnDemand, KeyCache.MaxKeyBytes)]
    public async Task Clear_OfTinyValuesAtALimit_UsesABoundedReserve(ValueLoading loading, int limit)
    {
        const int ReceiptBytes = 15_000;
        var store = await bench.OwnAsync(1, options: new() { MaxBytes = 1 << 20, Loading = loading });
        await Task.WhenAll(Enumerable.Range(0, 200).Select(number => store.SetAsync(new("k", $"{number}"), 1)));
        foreach (var size in (int[])[250_000, 10_000])
            await UntilFullAsync(number => store.SetAsync(new("k", $"{size}/{number}"), new string('x', size)));

        var cleared = await UntilFullAsync(number => store.TransactAsync("k", transaction =>
        {
            transaction.Store(new("k", $"~divvy/Cart/slot/{number}"), new(new byte[ReceiptBytes], 0));
            return transaction.Delete(new("k", $"{number}"));
        }));

        cleared.ShouldBeInRange(limit / 8 / ReceiptBytes - 1, limit / 8 / ReceiptBytes + 1);
        await FailsAsync(store.SetAsync(new("k", "more"), 1), ShardStoreFailure.Full);
        await store.SetAsync(new("k", "250000/0"), 1);
    }

    /// <summary>Each transaction stores what it has read, so a transaction that survives one it depended on shows.</summary>
    [Fact]
    public async Task Transact_AtRandomInAStoreThatFillsAndEmpties_StoresExactlyWhatSucceeded()
    {
        var store = await bench.OwnAsync(1);
        Dictionary<string, string?> model = [];
        for (var seed = 0; seed < 150; seed++)
        {
            var dice = new Random(seed);
            var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            bench.IsFull = dice.Next(3) > 0;
            bench.BeforeWrite = _ => gate.Task;
            bench.Time.Advance(TimeSpan.FromSeconds(1));
            var writes = Enumerable.Range(0, 12).Select(_ => RandomWriteAsync(store, dice)).ToList();
            gate.SetResult();
            foreach (var write in writes)
            {
                if (await Record.ExceptionAsync(() => write.Within("a write")) is { } failure)
                {
                    failure.ShouldBeOfType<ShardStoreException>();
                    continue;
                }

                var (readKey, read, key, value) = await write;
                read.ShouldBe(model.GetValueOrDefault(readKey), $"seed {seed}");
                model[key] = value;
            }

            model.ShouldAllBe(entry => store.Get<string>(entry.Key) == entry.Value, $"seed {seed}");
        }

        var next = await bench.OwnAsync(2);
        model.ShouldAllBe(entry => next.Get<string>(entry.Key) == entry.Value);
    }

    private static Task<(string ReadKey, string? Read, string Key, string? Value)> RandomWriteAsync(ShardStore store, Random dice) =>
        store.TransactAsync("k0", transaction =>
        {
            var readKey = $"k{dice.Next(10)}";
            var key = $"k{dice.Next(10)}";
            var read = transaction.Get<string>(readKey);
            var value = dice.Next(4) == 0 ? null : dice.GetHexString(dice.Next(4, 20));
            if (value is null)
                transaction.Delete(key);
            else
                transaction.Set(key, value);
            return (readKey, read, key, value);
        });

    private static Task<bool> ClearAsync(ShardStore store, string key) => store.TransactAsync(key, transaction =>
    {
        transaction.Set(new(key, "~divvy/note"), "cleared");
        return transaction.Delete(key);
    });

    private static async Task<int> UntilFullAsync(Func<int, Task> write)
    {
        var count = 0;
        while (await Record.ExceptionAsync(() => write(count)) is null)
            (++count).ShouldBeLessThan(200);
        await FailsAsync(write(count), ShardStoreFailure.Full);
        return count;
    }

    private static async Task FailsAsync(Task write, ShardStoreFailure failure) =>
        (await Should.ThrowAsync<ShardStoreException>(write)).Failure.ShouldBe(failure);

    private async Task<ShardStore> FullOfAsync(params string[] keys)
    {
        var store = await bench.OwnAsync(1);
        foreach (var key in keys)
            await store.SetAsync(key, large);
        bench.IsFull = true;
        return store;
    }
}
