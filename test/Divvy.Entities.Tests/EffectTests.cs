using System.Text;
using Divvy.Client.Storage;
using Divvy.Entities.Tests.Fixtures;
using Divvy.Entities.Tests.Shapes;
using Divvy.StorageFormats;
using Divvy.Testing;
using Divvy.TestKit;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

public sealed class EffectTests
{
    private static readonly TimeSpan longestDelay = TimeSpan.FromMinutes(5);

    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public async Task Effect_ThroughAFailureAndACrashBeforeItsResult_HasOneIdentifierAndOneResult(ValueLoading loading)
    {
        await using var world = await World.StartAsync(3, loading: loading);
        world.Script.Fail("pay");
        var id = await world.Clerk("k").StartAsync("pay");
        await world.Cluster.WaitForEntitiesAsync();

        world.Script.Steps.Clear();
        var crash = world.Cluster.CrashAfterNextEffectAsync<Outside>();
        world.Clock.Advance(TimeSpan.FromSeconds(1));
        await crash;
        await world.Cluster.WaitForEntitiesAsync();

        world.Attempts.ShouldBe([("pay", id, 1, "k"), ("pay", id, 2, "k"), ("pay", id, 2, "k")]);
        (await world.Clerk("k").NotesAsync()).ShouldBe(["pay done"]);
        (await world.ValuesAsync("k", ValueKind.Effect, nameof(Clerk))).ShouldBeEmpty();
        world.Log.Text.ShouldContain($"The effect Outside/Work of Clerk/k ({id}) failed attempt 1. System.FormatException");
    }

    [Theory]
    [InlineData(false, "Outside/Work")]
    [InlineData(true, "Outside/Brief")]
    public async Task Effect_ThatGainsOrLosesItsResultWhileItWaits_IsParked(bool hadResult, string method)
    {
        await using var world = await World.StartAsync(1);
        world.Script.Fail("step");
        await (hadResult ? world.Clerk("k").StartManyAsync("step", 1) : world.Clerk("k").StartUnhandledAsync("step"));
        await world.Cluster.WaitForEntitiesAsync();
        var (name, stored) = (await world.ValuesAsync("k", ValueKind.Effect, nameof(Clerk))).Single();
        var effect = Message.Parser.ParseFrom(stored.Bytes);
        effect.Invocation.Method = method;
        await world.WriteAsync("k", ValueNames.Of(nameof(Clerk), ValueKind.Effect, name), StoredValue.Due(effect.ToByteArray(), stored.TimeMs));
        world.Script.Steps.Clear();

        await world.AdvanceAsync(longestDelay);

        (await world.Clerk("k").NotesAsync()).ShouldBeEmpty();
        (await world.ValuesAsync("k", ValueKind.Parked, nameof(Clerk))).ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Cancellation_ThatIsTooLargeForItsHandler_IsParked()
    {
        await using var world = await World.StartAsync(more: services => services.AddShardStore(World.Space, store => store.MaxValueBytes = 720));

        await world.Clerk("k").StartAndCancelAsync(new string('x', 338));
        await world.Cluster.WaitForEntitiesAsync();

        (await world.ValuesAsync("k", ValueKind.Parked, nameof(Clerk))).ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Effect_OfATurnThatIsNotStored_NeverRuns()
    {
        await using var world = await World.StartAsync();

        await Should.ThrowAsync<EntityException>(world.Clerk("k").StartAsync("thrown", fails: true));
        world.Cluster.FailNextWrite();
        await Should.ThrowAsync<EntityException>(world.Clerk("k").StartAsync("rejected"));
        await world.AdvanceAsync(TimeSpan.FromMinutes(1));

        world.Attempts.ShouldBeEmpty();
    }

    [Fact]
    public async Task Effect_ThatIsRunning_HoldsUpNeitherItsEntityNorAMove()
    {
        await using var world = await World.StartAsync();
        var cancelled = new TaskCompletionSource();
        world.Script.Steps["slow"] = token =>
        {
            token.Register(() => cancelled.TrySetResult());
            return Task.Delay(Timeout.Infinite, token);
        };
        await world.Clerk("k").StartAsync("slow");
        await world.EnteredAsync("slow");

        await world.Clerk("k").StartAsync("quick");
        await Eventually.Until(async () => await world.Clerk("k").NotesAsync() is ["quick done"], "the other result");
        world.Script.Steps.Clear();
        await world.Cluster.MoveAsync("k");
        await cancelled.Task.Within("the cancellation at the former owner");
        await world.Cluster.WaitForEntitiesAsync();

        (await world.Clerk("k").NotesAsync()).ShouldBe(["quick done", "slow done"]);
    }

    [Fact]
    public async Task Provider_ThatIsDownForADay_ParksNothing_AndThenGetsNoMoreThanTheLimit()
    {
        await using var world = await World.StartAsync(3, more: services => services.AddEffect<Outside>(effect => effect.MaxConcurrency = 7));
        string[] keys = [.. Enumerable.Range(0, 12).Select(number => $"key-{number}")];
        world.Script.Fail("pay");
        await Task.WhenAll(keys.Select(key => world.Clerk(key).StartManyAsync("pay", 5)));
        await world.AdvanceAsync(TimeSpan.FromHours(1), times: 24);

        var attempts = world.Script.RunsOf("pay");
        var held = world.Script.Hold("pay");
        world.Clock.Advance(longestDelay);
        await world.EnteredAsync("pay", attempts + 6);
        // Each owner has started all that it will by the time it has handled a call.
        await Task.WhenAll(keys.Select(key => world.Clerk(key).NoteAsync("call")));
        (world.Script.RunsOf("pay") - attempts).ShouldBe(6);
        held.SetResult();
        await world.Cluster.WaitForEntitiesAsync();

        foreach (var key in keys)
            (await world.Clerk(key).NotesAsync()).Count(note => note == "pay done").ShouldBe(5);
        world.Log.Text.ShouldNotContain("parked");
    }

    [Theory]
    [InlineData(true, "code 51, 1 attempts, may have run: False")]
    [InlineData(false, "System.ArgumentNullException, 1 attempts, may have run: True")]
    public async Task Exception_ThatIsDeclaredOrFinal_GoesToTheHandlerAtOnce(bool isDeclared, string note)
    {
        await using var world = await World.StartAsync();
        world.Script.Steps["pay"] = _ => throw (isDeclared ? new DeclinedException("funds", 51) : new ArgumentNullException(nameof(note)));

        await world.Clerk("k").StartAsync("pay");
        await world.Cluster.WaitForEntitiesAsync();

        (await world.Clerk("k").NotesAsync()).ShouldBe([$"pay failed: {note}"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Effect_ThatNeverReturns_TimesOut_AndFreesItsPlace(bool ignoresToken)
    {
        await using var world = await World.StartAsync(1, more: services => services.AddEffect<Outside>(effect =>
        {
            effect.MaxConcurrency = 1;
            effect.Timeout = TimeSpan.FromSeconds(30);
        }));
        world.Script.Steps["hang"] = token => Task.Delay(Timeout.Infinite, ignoresToken ? default : token);
        await world.Clerk("k").StartBriefAsync("hang");
        await world.EnteredAsync("hang");
        await world.Clerk("k").StartAsync("next");

        await world.AdvanceAsync(TimeSpan.FromSeconds(30));

        (await world.Clerk("k").NotesAsync()).ShouldBe(["next done"]);
        world.Log.Text.ShouldContain("did not return within 30 s");
        world.Log.Text.Contains("ignores its cancellation token", StringComparison.Ordinal).ShouldBe(ignoresToken);
    }

    [Fact]
    public async Task Cancellation_AtAnyStage_LeavesExactlyOneOutcome()
    {
        await using var world = await World.StartAsync();
        var clerk = world.Clerk("k");
        world.Script.Steps["running"] = token => Task.Delay(Timeout.Infinite, token);
        world.Script.Steps["finishing"] = async token => await Task.Delay(Timeout.Infinite, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        world.Script.Fail("waiting");

        await clerk.StartAndCancelAsync("unstarted");
        foreach (var step in new[] { "running", "finishing", "waiting", "ended" })
        {
            await world.Cluster.WaitForEntitiesAsync();
            var id = await clerk.StartAsync(step);
            await (step is "running" or "finishing" ? world.EnteredAsync(step) : world.Cluster.WaitForEntitiesAsync());
            await clerk.CancelAsync(id);
        }

        await world.AdvanceAsync(TimeSpan.FromHours(1));
        (await clerk.NotesAsync()).ShouldBe(
        [
            "unstarted failed: cancelled, 0 attempts, may have run: True",
            "running failed: cancelled, 1 attempts, may have run: True",
            "finishing done",
            "waiting failed: cancelled, 1 attempts, may have run: True",
            "ended done",
        ]);
        world.Attempts.Select(one => one.Step).ShouldBe(["running", "finishing", "waiting", "ended"]);
    }

    [Fact]
    public async Task CancelledEffect_ThatIgnoresItsTokenAndSucceedsLate_HasItsResult()
    {
        await using var world = await World.StartAsync(1);
        world.Script.Steps["late"] = async token =>
        {
            await Task.Delay(Timeout.Infinite, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // The grace period of an attempt follows the real clock.
            await Task.Delay(1.25 * TimeLimit.Grace, CancellationToken.None);
        };
        var id = await world.Clerk("k").StartAsync("late");
        await world.EnteredAsync("late");

        await world.Clerk("k").CancelAsync(id);
        await world.Cluster.WaitForEntitiesAsync();

        (await world.Clerk("k").NotesAsync()).ShouldBe(["late done"]);
    }

    [Fact]
    public async Task OrderedEffects_WaitForTheOneThatFails_AlsoAcrossACrash()
    {
        await using var world = await World.StartAsync(3);
        world.Script.Fail("2");
        await world.Clerk("k").PublishAsync("1", "2", "3");
        await world.Clerk("k").PublishAsync("4");
        await world.Clerk("other").PublishAsync("5");
        await world.AdvanceAsync(TimeSpan.FromHours(1), times: 1);
        (world.Script.RunsOf("3"), world.Script.RunsOf("5")).ShouldBe((0, 1));

        world.Script.Steps.Clear();
        await world.Cluster.OwnerOf("k").CrashAsync();
        await world.AdvanceAsync(longestDelay);

        (await world.Clerk("k").NotesAsync()).ShouldBe(["1", "2", "3", "4"]);
    }

    [Fact]
    public async Task Handler_ThatThrows_IsRetriedWithoutTheEffect()
    {
        await using var world = await World.StartAsync(options: options => options.MaxAttempts = 2);
        world.Script.Fail("handler of pay");
        await world.Clerk("k").StartAsync("pay");
        await world.AdvanceAsync(TimeSpan.FromSeconds(1), times: 1);
        (await ParkedAsync(world)).Call.ShouldBe("Done(\"pay done\", \"pay\")");

        world.Script.Steps.Clear();
        await world.RetryParkedAsync("k", nameof(Clerk));

        (await world.Clerk("k").NotesAsync()).ShouldBe(["pay done"]);
        world.Script.RunsOf("pay").ShouldBe(1);
    }

    [Fact]
    public async Task FinalFailure_WithoutAHandler_IsParked_AndARetryIsOneMoreAttempt()
    {
        await using var world = await World.StartAsync();
        world.Script.Fail("mail");
        await world.Clerk("k").StartUnhandledAsync("mail");
        await world.AdvanceAsync(TimeSpan.FromSeconds(1), times: 1);

        await world.RetryParkedAsync("k", nameof(Clerk));
        var parked = await ParkedAsync(world);
        (parked.Call, parked.Attempts, parked.Error).ShouldBe(("Outside/Brief(\"mail\")", 3, "System.FormatException: mail fails."));
        world.Script.Steps.Clear();
        await world.RetryParkedAsync("k", nameof(Clerk));

        (await world.Clerk("k").NotesAsync()).ShouldBe(["mail"]);
        (await world.ValuesAsync("k", ValueKind.Parked, nameof(Clerk))).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(true, "its result has 300002 bytes")]
    [InlineData(false, "its result cannot be serialized")]
    public async Task Result_ThatCannotBeStored_IsParked_AndIsNoFailure(bool isLarge, string cause)
    {
        await using var world = await World.StartAsync();

        await (isLarge ? world.Clerk("k").StartLargeAsync(300_000) : world.Clerk("k").StartUnserializableAsync());
        await world.Cluster.WaitForEntitiesAsync();

        (await ParkedAsync(world)).Error.ShouldContain($"The effect has succeeded, but {cause}");
        world.Cluster.ReplaceEffect<Outside>(nameof(Outside.Large), string () => throw new IOException());
        await world.RetryParkedAsync("k", nameof(Clerk));
        (await ParkedAsync(world)).Attempts.ShouldBe(2);
        (await world.Clerk("k").NotesAsync()).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("Gone/Work", "Note", "\"x\"", "does not host the effect Gone/Work")]
    [InlineData("Outside/Gone", "Note", "\"x\"", "does not host the effect Outside/Gone")]
    [InlineData("Outside/Work", "Note", "5", "The argument 'step' cannot be read")]
    [InlineData("Outside/Work", "Gone", "\"x\"", "has no method Gone")]
    public async Task EffectOrHandler_ThatADeploymentHasChanged_IsParked(string method, string handler, string argument, string cause)
    {
        await using var world = await World.StartAsync(1, options => options.MaxAttempts = 2);
        var effect = new Message
        {
            Invocation = new() { Method = method, Arguments = { ByteString.CopyFromUtf8(argument) } },
            Position = "1",
            OnFailure = new() { Method = nameof(Clerk.Lost) },
            Effect = new() { Id = $"{Guid.NewGuid():N}", OnResult = new() { Method = handler, ArgumentCount = 1 } },
        };

        await world.WriteAsync("k", EffectNames.Of(nameof(Clerk), effect), StoredValue.Due(effect.ToByteArray()));
        await world.AdvanceAsync(TimeSpan.FromSeconds(1), times: 1);

        (await ParkedAsync(world)).Error.ShouldContain(cause);
        (await world.Clerk("k").NotesAsync()).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Handler_ThatTheCompilerCannotCheck_FailsItsTurn(bool isLambda)
    {
        await using var world = await World.StartAsync(1);

        (await Should.ThrowAsync<EntityException>(world.Clerk("k").StartWithAsync(isLambda))).Reason.ShouldContain("must be a public method of Clerk");
    }

    [Fact]
    public async Task Handler_InAVariable_ThatTakesABaseOfTheResult_FailsItsTurn()
    {
        var version = new Compiler().Add("""
            public class Program
            {
                public static void Add(IServiceCollection all) => all.AddEntity<Till>().AddEffect<Bank>();
                public static Task Start(EntityClient all) => all.Get<Till>("k").StartAsync();
            }
            public record Booking(int Amount);
            public record Refund(int Amount) : Booking(Amount);
            public class Bank : Effect { public Refund Pay() => new(5); }
            public class Till : Entity
            {
                public void Start()
                {
                    System.Action<Booking> handler = Done;
                    Run<Bank>().Pay().Then(handler);
                }
                public void Done(Booking booking) { }
            }
            """);
        await using var world = await World.StartAsync(1, more: services => version.AddTo(services));

        var failure = await Should.ThrowAsync<EntityException>((Task)version.Invoke("Start", world.ClientFor("k"))!);

        failure.Reason.ShouldContain("takes Booking, but gets Refund");
    }

    [Fact]
    public async Task Entity_WithTooManyEffects_RejectsMore()
    {
        await using var world = await World.StartAsync(1, options => options.MaxOutbox = 3);
        world.Script.Fail("pay");
        await world.Clerk("k").StartManyAsync("pay", 3);

        (await Should.ThrowAsync<EntityException>(world.Clerk("k").StartAsync("pay"))).Reason.ShouldContain("3 unfinished effects");
    }

    [Fact]
    public async Task Replacement_RunsInsteadOfTheMethod_UnlessItDoesNotFit()
    {
        await using var world = await World.StartAsync();
        Should.Throw<ArgumentException>(() => world.Cluster.ReplaceEffect<Outside>("Gone", () => "")).Message.ShouldContain("Work");
        Should.Throw<ArgumentException>(() => world.Cluster.ReplaceEffect<Outside>(nameof(Outside.Work), (int _) => "")).Message.ShouldContain("can take (String)");
        world.Cluster.ReplaceEffect<Outside>(nameof(Outside.Work), async (string step, EffectInfo info) =>
        {
            await Task.Yield();
            return info.Attempt == 1 ? throw new IOException() : $"{step} of {info.EntityKey}";
        });

        await world.Clerk("k").StartAsync("pay");
        await world.AdvanceAsync(TimeSpan.FromSeconds(1), times: 1);

        (await world.Clerk("k").NotesAsync()).ShouldBe(["pay of k"]);
        world.Attempts.ShouldBeEmpty();
    }

    /// <summary>Commit 16519ce7 takes a due value for a timer if it has two slashes after the prefix.</summary>
    [Theory]
    [InlineData(nameof(ValueKind.Effect))]
    [InlineData(nameof(ValueKind.Change))]
    public void Names_OfNewKinds_AreReserved_AndHiddenFromOlderSchedulers(string member)
    {
        var kind = Enum.Parse<ValueKind>(member);
        var name = ValueNames.Of("Order", kind, "a:b");

        ValueNames.Parse(name).ShouldBe(("Order", kind, "a:b"));
        Bookkeeping.Includes(name).ShouldBeTrue();
        name[Bookkeeping.Prefix.Length..].Count(letter => letter == '/').ShouldBe(1);
        Bookkeeping.Includes("~divvy/Order/other:a").ShouldBeFalse();
    }

    private static async Task<EntityItem> ParkedAsync(World world)
    {
        var (id, parked) = (await world.ValuesAsync("k", ValueKind.Parked, nameof(Clerk))).ShouldHaveSingleItem();
        return EntityItem.Of("k", ValueNames.Of(nameof(Clerk), ValueKind.Parked, id), parked.Bytes, 0, Encoding.UTF8.GetString)!;
    }
}
