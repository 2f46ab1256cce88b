using System.Collections.Concurrent;
using System.Security.Claims;
using Divvy.Entities.Tests.Fixtures;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>The context of a call, and the filters around turns (E22).</summary>
[Trait("Category", "Slow")]
public sealed class ContextTests
{
    private static readonly EntityCallContext Ann = new EntityCallContext { Tenant = "acme", User = "ann", CorrelationId = "1" }.With("plan", "gold");

    [Fact]
    public async Task Context_TravelsWithCallsMessagesTimersAndEffects_ThroughACrash()
    {
        await using var world = await World.StartAsync(more: services => services.AddEffect<Relay>());
        var start = world.ShelfCode.Add(async shelf =>
        {
            shelf.Context.ShouldBe(Ann);
            await shelf.Entities.Get<Shelf>("call").NoteContextAsync();
            await shelf.Entities.For(shelf.Context with { User = "system" }).Get<Shelf>("call").NoteContextAsync();
            shelf.To("message").NoteContext();
            shelf.In("timer", TimeSpan.FromMinutes(1)).NoteContext();
            shelf.NoteContextAfter(shelf.Start<Relay>().Call("effect"));
            return "";
        });

        await world.ClientFor("a").For(Ann).Get<Shelf>("a").WriteAsync(start);
        await world.Cluster.WaitForEntitiesAsync();
        await world.Cluster.OwnerOf("a").CrashAsync();
        await world.AdvanceAsync(TimeSpan.FromMinutes(1));
        await world.Shelf("a").NoteContextAsync();

        (await world.Shelf("call").NotesAsync()).ShouldBe(["acme/ann", "acme/system"]);
        (await world.Shelf("message").NotesAsync()).ShouldBe(["acme/ann"]);
        (await world.Shelf("effect").NotesAsync()).ShouldBe(["acme/ann", "gold"]);
        (await world.Shelf("a").NotesAsync()).ShouldBe(["acme/ann", "acme/ann", "/"]);
    }

    [Fact]
    public async Task IdempotencyKey_BelongsToTheTenantAndUser_WhateverTheCorrelation()
    {
        await using var world = await World.StartAsync(1);

        foreach (var context in new[] { Ann, Ann with { CorrelationId = "2" }, Ann with { Tenant = "other" } })
            await world.ClientFor("a").For(context).Get<Shelf>("a").WithIdempotencyKey("once").NoteContextAsync();

        (await world.Shelf("a").NotesAsync()).ShouldBe(["acme/ann", "other/ann"]);
    }

    [Theory]
    [InlineData("client_id")]
    [InlineData("oid")]
    public async Task IdempotencyKey_OfAnotherCallerWithoutAUser_IsRejected(string claim)
    {
        await using var world = await World.StartAsync(1);
        await NoteAsync("shop");
        await NoteAsync("shop");

        (await Should.ThrowAsync<EntityException>(NoteAsync("bank"))).Failure.ShouldBe(EntityFailure.KeyReused);

        (await world.Shelf("a").NotesAsync()).ShouldHaveSingleItem();

        Task NoteAsync(string caller) => world.ClientFor("a")
            .For(new ClaimsPrincipal(new ClaimsIdentity([new(claim, caller), new("jti", $"{Guid.NewGuid()}")], "test")))
            .Get<Shelf>("a").WithIdempotencyKey("once").NoteContextAsync();
    }

    [Fact]
    public async Task Context_OfARequest_ComesFromItsLoginAlone_AndAFilterCanDenyIt()
    {
        await using var world = await Web.StartAsync(
            routes => routes.MapPost("/note/{key}", (string key, ClaimsPrincipal user, EntityClient entities) => entities.For(user).Get<Shelf>(key).NoteContextAsync()),
            more: services => services.AddEntityFilter<OwnTenant>());
        var front = world.Cluster.Instances[0];

        (await Web.PostAsync(front, "/note/acme-1", "", "Login: sub=ann,tid=acme")).ShouldStartWith("200");
        (await Web.PostAsync(front, "/note/acme-1", "", "Login: sub=eve,tid=evil", "X-Tenant-Id: acme", "baggage: tenant=acme")).ShouldStartWith("403");
        (await Web.PostAsync(front, "/note/acme-1?tenant=acme", "", "Tenant: acme")).ShouldStartWith("403");

        (await world.ClientFor("").For(Ann).Get<Shelf>("acme-1").NotesAsync()).ShouldBe(["acme/ann"]);
        EntityCallContext.Of(new(new ClaimsIdentity([new("sub", "ann"), new("tenant", "acme")]))).Tenant.ShouldBeNull("it is not authenticated");
    }

    [Fact]
    public async Task InheritedContext_DoesNotChangeAKey_AndDoesNotOutliveItsTurn()
    {
        await using var world = await World.StartAsync(1);
        var (ended, leaked) = (new TaskCompletionSource(), Task.CompletedTask);
        var detached = Task.CompletedTask;
        var charge = world.ShelfCode.Add(async shelf =>
        {
            await shelf.Entities.Get<Shelf>("b").WithIdempotencyKey("once").NoteContextAsync();
            leaked = Task.Run(NoteLaterAsync);
            using (ExecutionContext.SuppressFlow())
                detached = Task.Run(NoteLaterAsync);
            return "";

            async Task NoteLaterAsync()
            {
                await ended.Task;
                await shelf.Entities.Get<Shelf>("b").WithIdempotencyKey("later").NoteContextAsync();
            }
        });

        foreach (var context in new[] { Ann, Ann with { User = "support" } })
            await world.ClientFor("a").For(context).Get<Shelf>("a").WriteAsync(charge);
        ended.SetResult();
        await Should.ThrowAsync<InvalidOperationException>(leaked);
        await detached;

        (await world.Shelf("b").NotesAsync()).ShouldBe(["acme/ann", "/"]);
    }

    [Fact]
    public async Task Context_ThatIsTooLargeOrWouldBeIgnored_IsRejected()
    {
        await using var world = await World.StartAsync(1);
        var client = world.ClientFor("a").For(Ann);

        Should.Throw<InvalidOperationException>(() => client.Get<Shelf>("a").ToEventStream()).Message.ShouldContain("no filter would check");
        await Should.ThrowAsync<InvalidOperationException>(client.ListPageAsync<Shelf>());
        Should.Throw<InvalidOperationException>(() => client.CreateBatch<Shelf>("import"));
        Should.Throw<InvalidOperationException>(() => client.GetPartition("log", "0"));
        await Should.ThrowAsync<InvalidOperationException>(client.ExistsAsync(client.Get<Shelf>("a")));
        Should.Throw<ArgumentException>(() => world.ClientFor("a").For(Ann.With("note", new('x', 1024)))).Message.ShouldContain("the limit is 1024");
    }

    [Fact]
    public async Task Filters_RunAroundEveryTurn_InTheirOrder()
    {
        ConcurrentQueue<string> log = [];
        await using var world = await World.StartAsync(1, more: services => services.AddSingleton(log).AddEntityFilter<Logging>().AddEntityFilter<OwnTenant>());
        var client = world.ClientFor("").For(Ann);

        await client.Get<Account>("acme-1").DepositAsync(5);
        await client.Get<Account>("acme-1").TransferAsync("acme-2", 2);
        await world.Cluster.WaitForEntitiesAsync();
        var denied = await Should.ThrowAsync<EntityException>(client.Get<Account>("other").BalanceAsync());

        denied.Failure.ShouldBe(EntityFailure.Forbidden);
        log.Where(line => line.StartsWith("Account", StringComparison.Ordinal)).ShouldBe(
            ["Account acme-1 Deposit(5) call", "Account acme-1 Transfer(acme-2, 2) call", "Account acme-2 Deposit(2) ", "Account other Balance() call"]);
    }

    [Theory]
    [InlineData("swallows", "the method has failed")]
    [InlineData("skips", "exactly once")]
    [InlineData("repeats", "exactly once")]
    [InlineData("throws afterwards", "the filter has failed")]
    public async Task Filter_ThatMisbehaves_FailsTheTurn_WhichLeavesNothing(string kind, string text)
    {
        await using var world = await World.StartAsync(1, more: services => services.AddEntityFilter<Misbehaving>());

        var failure = await Should.ThrowAsync<EntityException>(world.DoAsync(kind, shelf =>
        {
            shelf.Data.Notes.Add("");
            if (kind == "swallows")
                throw new FormatException("the method has failed");
        }));

        failure.Message.ShouldContain(text);
        (await world.ClientFor(kind).ExistsAsync(world.Shelf(kind))).ShouldBeFalse();
    }

    public sealed class Relay(EntityClient entities) : Effect
    {
        public async Task Call(string key)
        {
            await entities.Get<Shelf>(key).NoteContextAsync();
            await entities.Get<Shelf>(key).NoteAsync(CallContext.Values["plan"]);
        }
    }

    public sealed class OwnTenant : ITurnFilter
    {
        public Task InvokeAsync(TurnFilterContext turn, Func<Task> run) =>
            turn.Key.StartsWith($"{turn.CallContext.Tenant}-", StringComparison.Ordinal) ? run() : throw new UnauthorizedAccessException();
    }

    public sealed class Logging(ConcurrentQueue<string> log) : ITurnFilter
    {
        public Task InvokeAsync(TurnFilterContext turn, Func<Task> run)
        {
            log.Enqueue($"{turn.EntityClass.Name} {turn.Key} {turn.MethodName}({string.Join(", ", turn.Arguments)}) {(turn.IsCall ? "call" : "")}");
            return run();
        }
    }

    public sealed class Misbehaving : ITurnFilter
    {
        public async Task InvokeAsync(TurnFilterContext turn, Func<Task> run)
        {
            if (turn.Key != "skips")
                await Task.WhenAny(run());
            if (turn.Key == "repeats")
                await run();
            if (turn.Key == "throws afterwards")
                throw new FormatException("the filter has failed");
        }
    }
}
