using Divvy.Entities.Protocol;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;
using Divvy.TestKit;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>A later run gets the recorded replies in their order, and no clock decides about a failure (E32).</summary>
[Trait("Category", "Slow")]
public sealed class ReplyOrderTests
{
    [Theory]
    [InlineData("branches")]
    [InlineData("each")]
    [InlineData("left thread")]
    public async Task Replies_ThatArrivedInAnotherOrderThanTheirCalls_HaveThatOrderInTheRetry(string style)
    {
        await using var world = await World.StartAsync();
        var slow = world.Script.Hold("slow");
        world.Programs["lines"] = async run =>
        {
            var count = 0;
            Task[] reads = [run["a"].LookAsync("slow"), run["b"].LookAsync("fast")];
            if (style == "each")
            {
                await foreach (var read in Task.WhenEach(reads))
                    await AddLineAsync(Array.IndexOf(reads, read));
            }
            else
            {
                await Task.WhenAll(reads.Select(async (read, index) =>
                {
                    await read.ConfigureAwait(style == "branches");
                    await AddLineAsync(index);
                }));
            }

            await world.Script.RunAsync("end", default);
            return "done";

            Task AddLineAsync(int index) => run["lines"].AppendAsync($"{index} is line {++count}");
        };

        await RunTwiceAsync(world, "lines", async () =>
        {
            await world.EnteredAsync("1 is line 1");
            slow.SetResult();
        });

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["done"]);
        (await world["lines"].ItemsAsync()).ShouldBe(["1 is line 1", "0 is line 2"]);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(TimeReadings.MaxPerChange + 5)]
    public async Task Time_ThatWasReadBeforeAChange_IsTheSameInTheRetry(int readings)
    {
        await using var world = await World.StartAsync();
        List<DateTimeOffset> ends = [];
        world.Programs["offer"] = async run =>
        {
            var first = Enumerable.Range(0, readings).Select(_ => run.Now()).ToList()[0];
            await run["wallet"].AppendAsync($"{first:O}");
            await run["wallet"].AppendAsync($"{run.Now():O}");
            ends.Add(run.Now());
            await world.Script.RunAsync("end", default);
            return "done";
        };

        await RunTwiceAsync(world, "offer");

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["done"]);
        (await world["wallet"].ItemsAsync()).Count.ShouldBe(2);
        (ends[^1] - ends[0]).ShouldBeGreaterThanOrEqualTo(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task Deadline_ThatPassesWhileNothingWasChanged_IsSeenByTheRetry()
    {
        await using var world = await World.StartAsync();
        var until = world.Clock.GetUtcNow().AddSeconds(50);
        world.Programs["offer"] = async run =>
        {
            await run["wallet"].AppendAsync("reserve");
            if (run.Now() >= until)
                return "expired";
            await run["wallet"].AppendAsync("end");
            return "done";
        };

        await RunTwiceAsync(world, "offer");

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["expired"]);
    }

    [Fact]
    public async Task RecordedReply_DoesNotWaitForABranchThatIsSlowerInTheRetry()
    {
        await using var world = await World.StartAsync();
        var slow = world.Script.Hold("slow");
        world.Programs["ship"] = async run =>
        {
            var shipping = run["a"].AppendAsync("slow");
            await (world.Script.RunsOf("end") == 0 ? Task.Run(Thread.Yield) : (Task)shipping);
            await run["wallet"].AppendAsync("pay");
            slow.TrySetResult();
            await shipping;
            await world.Script.RunAsync("end", default);
            return "done";
        };

        await RunTwiceAsync(world, "ship");

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["done"]);
    }

    [Fact]
    public async Task Failure_ThatWasRefundedUnderATimeout_IsReplayedAtOnce()
    {
        await using var world = await World.StartAsync(options: options => options.MaxAttempts = 3);
        world.Script.Fail("ship");
        List<Type> caught = [];
        world.Programs["ship"] = async run =>
        {
            try
            {
                return $"{await run["a"].AppendAsync("ship").WaitAsync(Eventually.Patience)}";
            }
            catch (Exception failure)
            {
                caught.Add(failure.GetType());
                await run["wallet"].AppendAsync("refund");
                throw;
            }
        };

        await RunTwiceAsync(world, "ship");

        caught.ShouldBe([typeof(EntityException), typeof(EntityException)]);
        (await world["a"].ItemsAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Failure_BesideOneThatWasRefunded_IsTriedAgain()
    {
        await using var world = await World.StartAsync();
        world.Script.Fail("reserve");
        world.Script.Fail("mail");
        world.Programs["buy"] = async run =>
        {
            var mailing = run["mail"].AppendAsync("mail");
            await Task.WhenAny(run["stock"].AppendAsync("reserve"));
            // The first run refunds after both failures.
            if (world.Script.RunsOf("refund") == 0)
                await Task.WhenAny(mailing);
            await run["wallet"].AppendAsync("refund");
            return $"{await mailing}";
        };

        await RunTwiceAsync(world, "buy");

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["1"]);
        (await world["stock"].ItemsAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Failure_ThatHasWonARace_WinsItInTheRetry()
    {
        await using var world = await World.StartAsync();
        var slow = world.Script.Hold("slow");
        world.Script.Fail("check");
        world.Programs["race"] = async run =>
        {
            var check = run["a"].AppendAsync("check");
            var quote = run["b"].AppendAsync("slow");
            var isRejected = await Task.WhenAny(check, quote) == check;
            slow.TrySetResult();
            await quote;
            await run["wallet"].AppendAsync($"{isRejected}");
            await world.Script.RunAsync("end", default);
            return $"{isRejected}";
        };

        await RunTwiceAsync(world, "race");

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["True"]);
    }

    [Fact]
    public async Task Failure_ThatHasWonARace_WinsItAgainAfterALaterCallHasFailed()
    {
        await using var world = await World.StartAsync();
        var slow = world.Script.Hold("slow");
        world.Script.Fail("check");
        world.Script.Fail("mail");
        world.Programs["race"] = async run =>
        {
            var check = run["a"].AppendAsync("check");
            var quote = run["b"].AppendAsync("slow");
            var isRejected = await Task.WhenAny(check, quote) == check;
            slow.TrySetResult();
            await quote;
            var mailing = run["mail"].AppendAsync("mail");
            if (world.Script.RunsOf("True") == 0)
                await Task.WhenAny(mailing);
            await run["wallet"].AppendAsync($"{isRejected}");
            await mailing;
            return $"{isRejected}";
        };

        await RunTwiceAsync(world, "race");

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["True"]);
    }

    [Fact]
    public async Task Request_ThatHasLeftItsPathWhileAFailureWasHeldBack_FinishesInTheNextRepeat()
    {
        var slow = new TaskCompletionSource();
        await using var world = await Web.StartAsync(app => app.MapPost("/buy", async (EntityClient entities) =>
        {
            var mailing = entities.Get<Probe>("mail").AppendAsync("mail");
            if (!slow.Task.IsCompleted)
                await Task.WhenAny(mailing);
            var check = entities.Get<Probe>("a").AppendAsync("check");
            var quote = entities.Get<Probe>("b").AppendAsync("slow");
            var isRejected = await Task.WhenAny(check, quote) == check;
            slow.TrySetResult();
            await quote;
            await entities.Get<Probe>("wallet").AppendAsync($"{isRejected}");
            await mailing;
            return $"{isRejected}";
        }).WithIdempotencyKey());
        world.Script.Steps["slow"] = _ => slow.Task;
        world.Script.Fail("check");
        world.Script.Fail("mail");
        (await Web.PostAsync(world.Cluster.Instances[0], "/buy")).ShouldStartWith("500");
        world.Script.Steps.Clear();
        (await Web.PostAsync(world.Cluster.Instances[0], "/buy")).ShouldStartWith("504");

        (await Web.PostAsync(world.Cluster.Instances[0], "/buy")).ShouldBe("200 True");

        (await world["wallet"].ItemsAsync()).ShouldBe(["True"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Failure_BesideABranchWithSeveralChanges_IsTriedAgain(bool staysOnThread)
    {
        await using var world = await World.StartAsync();
        world.Script.Fail("reserve");
        world.Programs["buy"] = async run =>
        {
            await Task.WhenAll(run["stock"].AppendAsync("reserve"), PayAsync());
            return "done";

            async Task PayAsync()
            {
                for (var part = 0; part < 10; part++)
                    await run["wallet"].AppendAsync("pay").ConfigureAwait(staysOnThread);
            }
        };

        await RunTwiceAsync(world, "buy");

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["done"]);
        (await world["wallet"].ItemsAsync()).Count.ShouldBe(10);
    }

    [Fact]
    public async Task Failure_BesideBranchesThatPassThroughTheThreadPool_IsTriedAgain()
    {
        await using var world = await World.StartAsync();
        world.Script.Fail("0");
        world.Programs["all"] = async run =>
        {
            using var limit = new SemaphoreSlim(2);
            await Task.WhenAll(Enumerable.Range(0, 10).Select(async number =>
            {
                await limit.WaitAsync(run.Token);
                await run[$"{number}"].AppendAsync($"{number}");
                limit.Release();
            }));
            return "done";
        };

        await RunTwiceAsync(world, "all");

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["done"]);
    }

    [Theory]
    [InlineData(4, 2)]
    [InlineData(1, 1)]
    public async Task Retry_OffTheThreadAndInAnotherOrder_Finishes(int workers, int workersInRetry)
    {
        await using var world = await World.StartAsync();
        world.Programs["all"] = async run =>
        {
            var isRetry = world.Script.RunsOf("end") > 0;
            var options = new ParallelOptions { MaxDegreeOfParallelism = isRetry ? workersInRetry : workers };
            await Parallel.ForEachAsync(isRetry ? "fedcba" : "abcdef", options, async (key, _) => await run[$"{key}"].AppendAsync("x", CancellationToken.None));
            await world.Script.RunAsync("end", default);
            return "done";
        };

        await RunTwiceAsync(world, "all");

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["done"]);
        world.Script.RunsOf("x").ShouldBe(6);
    }

    [Fact]
    public async Task Retry_WithAReadMoreAndItsCallsInAnotherOrder_Finishes()
    {
        await using var world = await World.StartAsync();
        world.Programs["all"] = async run =>
        {
            var isRetry = world.Script.RunsOf("end") > 0;
            if (isRetry)
                await run["not cached"].ItemsAsync();
            foreach (var key in isRetry ? "cba" : "abc")
                await run[$"{key}"].AppendAsync("x");
            await world.Script.RunAsync("end", default);
            return "done";
        };

        await RunTwiceAsync(world, "all");

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["done"]);
        world.Script.RunsOf("x").ShouldBe(3);
    }

    [Fact]
    public async Task Arguments_WhoseSetsAndDictionariesHaveAnotherOrder_AreTheSame()
    {
        await using var world = await World.StartAsync();
        world.Programs["note"] = async run =>
        {
            string[] names = world.Script.RunsOf("end") == 0 ? ["a", "b", "c"] : ["c", "a", "b"];
            await run.Entities.Get<Biller>("b").NoteAsync(names.ToDictionary(name => name, name => (int)name[0]), [.. names]);
            await world.Script.RunAsync("end", default);
            return "done";
        };

        await RunTwiceAsync(world, "note");

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["done"]);
        (await world.Biller("b").ItemsAsync()).ShouldBe(["3 3"]);
    }

    [Theory]
    [InlineData(false, "True")]
    [InlineData(true, "False")]
    public async Task Call_ThatChangedNothing_IsMadeAgain_UnlessAChangeHasFollowed(bool isFollowed, string result)
    {
        await using var world = await World.StartAsync();
        world.Programs["take"] = async run =>
        {
            var isTaken = await run.Entities.Get<Biller>("stock").TryTakeAsync("seat");
            if (isFollowed)
                await run["mail"].AppendAsync($"{isTaken}");
            await world.Script.RunAsync("end", default);
            return $"{isTaken}";
        };

        await RunTwiceAsync(world, "take", async () =>
        {
            await world.EnteredAsync("end");
            await world.Biller("stock").AddAsync("seat");
        });

        (await world.Scripted("k").ResultsAsync()).ShouldBe([result]);
    }

    [Fact]
    public async Task Call_ThatHasUsedItsTurnId_CountsAsAChange()
    {
        await using var world = await World.StartAsync();
        world.Programs["id"] = async run =>
        {
            await run.Entities.Get<Biller>("provider").ShowIdAsync();
            throw new FormatException();
        };

        (await Should.ThrowAsync<EntityException>(world.Scripted("k").RunAsync("id"))).MayHaveRun.ShouldBeTrue();
    }

    [Fact]
    public async Task Rejection_OfAKeyedRequestWhoseCallChangedNothing_IsNotStored()
    {
        await using var world = await Web.StartAsync(app => app.MapPost("/book", async (EntityClient entities) =>
            await entities.Get<Biller>("stock").TryTakeAsync("seat") ? Results.Ok() : Results.Conflict()).WithIdempotencyKey());
        (await Web.PostAsync(world.Cluster.Instances[0], "/book")).ShouldStartWith("409");
        await world.Biller("stock").AddAsync("seat");

        (await Web.PostAsync(world.Cluster.Instances[1], "/book")).ShouldStartWith("200");
    }

    /// <summary>Version 0.4.0 has left the same journal for both programs: a failure, and then a change.</summary>
    [Theory]
    [InlineData(true, "refunded", 0)]
    [InlineData(false, "reserved", 1)]
    public async Task Failure_InAJournalOfAReleasedVersion_IsFinalOnlyIfAChangeNeedsIt(bool isReaction, string result, int reserved)
    {
        await using var world = await World.StartAsync(1);
        world.Script.Fail("reserve");
        world.Programs["buy"] = async run =>
        {
            var reserving = run["stock"].AppendAsync("reserve");
            if (isReaction || world.Script.RunsOf("end") == 0)
                await Task.WhenAny(reserving);
            await run["wallet"].AppendAsync("change");
            await world.Script.RunAsync("end", default);
            await Task.WhenAny(reserving);
            return reserving.IsFaulted ? "refunded" : "reserved";
        };

        await RunTwiceAsync(world, "buy", async () =>
        {
            await world.Cluster.WaitForEntitiesAsync();
            var (name, stored) = (await world.ValuesAsync("k", ValueKind.Run, nameof(Scripted))).Single();
            var page = JournalPage.Parser.ParseFrom(stored.Bytes);
            page.Protocol = 2;
            foreach (var entry in page.Entries)
                entry.IsInOrder = false;
            await world.WriteAsync("k", ValueNames.Of(nameof(Scripted), ValueKind.Run, name), new(page.ToByteArray(), 0));
        });

        (await world.Scripted("k").ResultsAsync()).ShouldBe([result]);
        (await world["stock"].ItemsAsync()).Count.ShouldBe(reserved);
        (await world["wallet"].ItemsAsync()).ShouldBe(["change"]);
    }

    /// <summary>Runs a program as a message, whose first attempt fails at the step "end" if not earlier.</summary>
    private static async Task RunTwiceAsync(World world, string program, Func<Task>? duringFirstRun = null)
    {
        world.Script.Fail("end");
        await world.Scripted("from").TellAsync("k", program);
        await (duringFirstRun?.Invoke() ?? Task.CompletedTask);
        await world.Cluster.WaitForEntitiesAsync();
        world.Script.Steps.Clear();
        await world.AdvanceAsync(TimeSpan.FromMinutes(1));
    }
}
