using Divvy.Entities.Tests.Fixtures;
using Divvy.TestKit;

namespace Divvy.Entities.Tests;

/// <summary>The code of a turn runs one piece at a time (E31).</summary>
[Trait("Category", "Slow")]
public sealed class TurnThreadTests
{
    [Theory]
    [InlineData("read")]
    [InlineData("change")]
    [InlineData("other system")]
    public async Task Branches_NeverRunAtTheSameTime(string awaited)
    {
        await using var world = await World.StartAsync();
        world.Programs["sum"] = async run =>
        {
            var total = 0;
            await Task.WhenAll(Enumerable.Range(0, 200).Select(async number =>
            {
                var other = run[$"{number % 8}"];
                Task waited = awaited == "read" ? other.ItemsAsync() : awaited == "change" ? other.AppendAsync("x") : Task.Run(Thread.Yield);
                await waited;
                // A busy machine may never run two threads at once, so the sum alone can be right by chance.
                SynchronizationContext.Current.ShouldBeOfType<RunThread>();
                var before = total;
                Thread.SpinWait(5000);
                total = before + 1;
            }));
            return $"{total}";
        };

        (await world.Scripted("k").RunAsync("sum")).ShouldBe("200");
    }

    [Theory]
    [InlineData("result")]
    [InlineData("helper")]
    [InlineData("wait all")]
    [InlineData("pool")]
    [InlineData("after leaving")]
    [InlineData("earlier call after leaving")]
    [InlineData("sleep")]
    [InlineData("sleep for a helper")]
    [InlineData("in a lock")]
    [InlineData("yield")]
    [InlineData("parallel")]
    public async Task Code_ThatBlocksOrLeavesTheThread_StillGetsItsReplies(string style)
    {
        await using var world = await World.StartAsync();
        world.Programs["two"] = run => RunAsync(style, () => run["wallet"].AppendAsync("x"));

        await world.Scripted("k").RunAsync("two");

        (await world["wallet"].ItemsAsync()).Count.ShouldBe(2);
    }

    [Fact]
    public async Task Piece_ThatWaitsForALock_KeepsItsPlace()
    {
        var thread = new RunThread(TimeProvider.System);
        var shared = new Lock();
        var waiter = new TaskCompletionSource<Thread>(TaskCreationOptions.RunContinuationsAsynchronously);
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        List<string> order = [];
        var owner = new Thread(() =>
        {
            lock (shared)
            {
                thread.Post(_ => WaitForLock(), null);
                thread.Post(_ => End(), null);
                SpinWait.SpinUntil(() => waiter.Task.IsCompleted);
                // The second piece must not end, so only a limit can end this wait.
                SpinWait.SpinUntil(() => ended.Task.IsCompleted, 200);
            }
        });
        owner.Start();

        await ended.Task;
        await Eventually.Until(() => order.Count == 2, "both pieces");

        order.ShouldBe(["locked", "next"]);

        void WaitForLock()
        {
            waiter.SetResult(Thread.CurrentThread);
            lock (shared)
                order.Add("locked");
        }

        void End()
        {
            order.Add("next");
            ended.SetResult();
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Load_OfTheEntitysOwnValues_LetsOtherBranchesGoFirst_WhetherOrNotItIsInMemory(bool isInMemory)
    {
        var thread = new RunThread(TimeProvider.System);
        var load = new TaskCompletionSource<int>();
        List<string> order = [];
        if (isInMemory)
            load.SetResult(0);

        var run = thread.Begin(async () =>
        {
            var loading = LoadAsync();
            order.Add("other");
            await loading;
            return 0;
        });
        load.TrySetResult(0);
        await run;

        order.ShouldBe(["other", "loaded"]);

        async Task LoadAsync()
        {
            await thread.Follow(load.Task);
            order.Add("loaded");
        }
    }

    [Fact]
    public async Task Code_ThatOutlivesItsTurn_ContinuesWithoutItsThread()
    {
        await using var world = await World.StartAsync();
        var ended = new TaskCompletionSource();
        Task<SynchronizationContext?> left = null!;
        world.Programs["leave"] = _ =>
        {
            left = ContinueAsync();
            return Task.FromResult("");
        };
        await world.Scripted("k").RunAsync("leave");

        ended.SetResult();

        (await left).ShouldBeNull();

        async Task<SynchronizationContext?> ContinueAsync()
        {
            await ended.Task;
            return SynchronizationContext.Current;
        }
    }

    [Fact]
    public async Task BackgroundTask_ThatYieldsWithoutTheFlow_LeavesTheThread()
    {
        await using var world = await World.StartAsync();
        world.Programs["start"] = async _ =>
        {
            Task<bool> background;
            using (ExecutionContext.SuppressFlow())
                background = HasContextAsync();
            return $"{await background}";
        };

        (await world.Scripted("k").RunAsync("start")).ShouldBe("False");

        static async Task<bool> HasContextAsync()
        {
            await Task.Yield();
            return SynchronizationContext.Current is not null;
        }
    }

    private static async Task<string> RunAsync(string style, Func<Task<int>> call)
    {
        switch (style)
        {
            case "result":
                return $"{call().Result} {call().GetAwaiter().GetResult()}";
            case "helper":
                return TwiceAsync().Result;
            case "wait all":
                Task.WaitAll(call(), call());
                return "";
            case "pool":
                return Task.Run(TwiceAsync).Result;
            case "after leaving":
                return $"{await call().ConfigureAwait(false)} {call().Result}";
            case "earlier call after leaving":
                Task<int>[] both = [call(), call()];
                await Task.WhenAny(both).ConfigureAwait(false);
                Task.WaitAll(both);
                return "";
            case "sleep":
                Poll(Task.WhenAll(call(), call()));
                return "";
            case "sleep for a helper":
                Poll(TwiceAsync());
                return "";
            case "in a lock":
                await Task.WhenAll(LockAsync(), LockAsync());
                return "";
            case "yield":
                for (var calls = TwiceAsync(); !calls.IsCompleted;)
                    await Task.Yield();
                return "";
            default:
                Parallel.For(0, 2, _ => call().Wait());
                return "";
        }

        // It sleeps between its checks.
        static void Poll(Task task) => SpinWait.SpinUntil(() => task.IsCompleted);

        async Task LockAsync()
        {
            await Task.Yield();
            lock (call)
                call().Wait();
        }

        async Task<string> TwiceAsync() => $"{await call()} {await call()}";
    }
}
