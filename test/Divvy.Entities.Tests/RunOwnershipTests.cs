using System.Text;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>A run owns its calls (E24).</summary>
[Trait("Category", "Slow")]
public sealed class RunOwnershipTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Failures_BesideACallThatHasChangedSomething_AreAllTriedAgain_EvenIfTheCodeHidesThem()
    {
        await using var world = await World.StartAsync();
        world.Programs["buy"] = async run =>
        {
            Task reserving = Task.WhenAll(Enumerable.Range(0, 20).Select(_ => run["stock"].AppendAsync("reserve")));
            // It only makes the payment of the first run late.
            if (world.Script.RunsOf("pay") == 0)
                await reserving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await run["wallet"].AppendAsync("pay");
            await reserving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return reserving.IsFaulted ? throw new FormatException() : "done";
        };
        world.Script.Fail("reserve");
        await world.Scripted("from").TellAsync("k", "buy");
        await world.Cluster.WaitForEntitiesAsync();

        world.Script.Steps.Clear();
        await world.AdvanceAsync(Minute, times: 3);

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["done"]);
        (await world["stock"].ItemsAsync()).Count.ShouldBe(20);
        (await world["wallet"].ItemsAsync()).ShouldBe(["pay"]);
    }

    [Fact]
    public async Task Failure_ThatWasRefundedAndThrownAgain_IsReplayed_AndShownAsThat()
    {
        await using var world = await World.StartAsync(options: options => options.MaxAttempts = 2);
        world.Programs["buy"] = async run =>
        {
            try
            {
                return $"{await run["stock"].AppendAsync("reserve")}";
            }
            catch (EntityException failure)
            {
                await run["wallet"].AppendAsync($"refund: {failure.Message}");
                throw;
            }
        };
        world.Script.Fail("reserve");
        await world.Scripted("from").TellAsync("k", "buy");
        await world.Cluster.WaitForEntitiesAsync();

        world.Script.Steps.Clear();
        await world.AdvanceAsync(Minute);

        (await world["stock"].ItemsAsync()).ShouldBeEmpty();
        (await world["wallet"].ItemsAsync()).ShouldHaveSingleItem();
        var parked = (await world.ValuesAsync("k", ValueKind.Parked, nameof(Scripted))).Single().Value;
        Parked.Parser.ParseFrom(parked.Bytes).Message.Error.ShouldStartWith("System.FormatException: reserve fails. This failure is replayed");
    }

    [Fact]
    public async Task Failures_ThatOneRefundCovers_AreAllReplayed()
    {
        await using var world = await World.StartAsync();
        world.Programs["buy"] = async run =>
        {
            Task[] reserving = [run["stock"].AppendAsync("reserve"), run["stock"].AppendAsync("reserve")];
            await Task.WhenAny(world.Script.RunsOf("end") == 0 ? [Task.WhenAll(reserving)] : reserving);
            await run["wallet"].AppendAsync("refund");
            await Task.WhenAny(Task.WhenAll(reserving));
            await world.Script.RunAsync("end", default);
            return "refunded";
        };
        world.Script.Fail("reserve");
        world.Script.Fail("end");
        await world.Scripted("from").TellAsync("k", "buy");
        await world.Cluster.WaitForEntitiesAsync();

        world.Script.Steps.Clear();
        await world.AdvanceAsync(Minute);

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["refunded"]);
        (await world["stock"].ItemsAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task KeyedCall_WhoseSeedFindsNoRoom_GetsNoIdentifier()
    {
        await using var world = await World.StartAsync(1, more: services => services.AddShardStore(World.Space, store => store.MaxBytes = 1 << 20));
        // Only a seed in the full form counts as a value.
        world.ClientFor("k").Transport.OlderInstances.ObserveOwner(EntityRequest.KeysProtocol - 1);
        var hasRun = false;
        world.Programs["id"] = _ => Task.FromResult($"{hasRun = true}");
        var count = 0;
        foreach (var length in new[] { 100_000, 5000, 1 })
        {
            while (await Record.ExceptionAsync(() => world.WriteAsync("k", $"{count}", new(new byte[length], 0))) is null)
                count++;
        }

        var failure = await Should.ThrowAsync<EntityException>(world.Scripted("k").WithIdempotencyKey("cart").RunAsync("id"));

        (failure.Failure, hasRun).ShouldBe((EntityFailure.Full, false));
    }

    [Fact]
    public async Task KeyedCall_BesideAnOwnerWithoutSeeds_HasTheIdentifierOfThatVersion()
    {
        await using var world = await World.StartAsync(1);
        world.Programs["id"] = run => Task.FromResult($"{run.TurnId}");
        world.ClientFor("k").Transport.OlderInstances.ObserveOwner(protocol: 1);

        var id = await world.Scripted("k").WithIdempotencyKey("cart").RunAsync("id");

        id.ShouldBe($"{DerivedIds.Of(Encoding.UTF8.GetBytes($"1/demo/Scripted/k/{ValueNames.Digest("key/cart")}/key"))}");
    }

    [Theory]
    [InlineData(0, "+00:00")]
    [InlineData(EntityRequest.CurrentProtocol, "+09:00")]
    public async Task DueAt_InARetry_IsAsTheVersionOfItsJournalHasShownIt(int protocol, string offset)
    {
        await using var world = await World.StartAsync(1);
        world.Programs["bill"] = async run =>
        {
            await run["wallet"].AppendAsync("pay");
            await world.Script.RunAsync("end", default);
            return $"{run.DueAt:zzz}";
        };
        world.Script.Fail("end");
        await world.Scripted("k").RunDailyInTokyoAsync("bill");
        await world.AdvanceAsync(TimeSpan.FromDays(1));
        var (name, stored) = (await world.ValuesAsync("k", ValueKind.Run, nameof(Scripted))).Single();
        var page = JournalPage.Parser.ParseFrom(stored.Bytes);
        page.Protocol = Math.Min(page.Protocol, protocol);
        await world.WriteAsync("k", ValueNames.Of(nameof(Scripted), ValueKind.Run, name), new(page.ToByteArray(), 0));

        world.Script.Steps.Clear();
        await world.AdvanceAsync(Minute);

        (await world.Scripted("k").ResultsAsync())[0].ShouldBe(offset);
    }

    [Fact]
    public async Task Code_ThatOutlivesAKeyedRequest_CanOnlyRead()
    {
        var ended = new TaskCompletionSource();
        var left = Task.CompletedTask;
        List<string>? read = null;
        await using var world = await Web.StartAsync(app => app.MapPost("/buy", (EntityClient entities) =>
        {
            left = PayLaterAsync(entities.Get<Probe>("wallet"));
            return Results.StatusCode(StatusCodes.Status503ServiceUnavailable);
        }).WithIdempotencyKey());
        await Web.PostAsync(world.Cluster.Instances[0], "/buy");

        ended.SetResult();

        await Should.ThrowAsync<InvalidOperationException>(left);
        read.ShouldNotBeNull();
        world.Log.Lines.ShouldContain(line => line.Contains("Probe/wallet.Append was not made, because the request has ended"));

        async Task PayLaterAsync(EntityRef<Probe> wallet)
        {
            await ended.Task;
            read = await wallet.ItemsAsync();
            await wallet.AppendAsync("pay");
        }
    }

    [Fact]
    public async Task EveryRequestOfTheClient_InARunThatIsRetried_IsReplayed()
    {
        var log = new MemoryLog();
        log.Add("reader:a");
        await using var world = await World.StartAsync(more: services => log.AddTo(services));
        var partition = world.ClientFor("k").GetPartition(MemoryLog.Name, "0");
        await partition.ReachesAsync(1);
        world.Programs["all"] = async run =>
        {
            var own = run.Entities.GetPartition(MemoryLog.Name, "0");
            var batch = run.Entities.CreateBatch<Probe>("own");
            batch.Add("new", new(1), probe => probe.Grow(1));
            var seen = $"{await run.Entities.ExistsAsync(run["new"])} {await run.Entities.ListAsync<Probe>().CountAsync()}"
                + $" {await batch.DeliverAsync()} {(await own.GetStatusAsync()).Offset}";
            await own.ReplayAsync();
            await world.Script.RunAsync("end", default);
            return seen;
        };
        world.Script.Fail("end");
        await world.Scripted("from").TellAsync("k", "all");
        await world.Cluster.WaitForEntitiesAsync();
        log.Add("reader:b");
        await partition.ReachesAsync(2);

        world.Script.Steps.Clear();
        await world.AdvanceAsync(Minute);
        await partition.ReachesAsync(2);

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["False 1 0 1"]);
        (await world["reader"].ItemsAsync()).ShouldBe(["a", "a", "b"]);
    }

    [Fact]
    public async Task KeyedCall_HasTheSameIdentifiersInEveryRun_AndNewOnesAfterItsRetention()
    {
        await using var world = await World.StartAsync(3);
        List<Guid> seen = [];
        world.Programs["id"] = async run =>
        {
            seen.Add(run.TurnId);
            await world.Script.RunAsync("seen", default);
            return "";
        };
        world.Script.Hold("seen");
        var interrupted = CallAsync();
        await world.EnteredAsync("seen");
        world.Script.Fail("seen");
        await world.Cluster.OwnerOf("k").CrashAsync();
        await Should.ThrowAsync<EntityException>(interrupted);
        world.Script.Steps.Clear();

        await CallAsync();
        await world.AdvanceAsync(TimeSpan.FromHours(2));
        await CallAsync();

        seen.Select(id => id == seen[0]).ShouldBe([true, true, true, false]);

        Task CallAsync() => world.Scripted("k").WithIdempotencyKey("cart").RunAsync("id");
    }
}
