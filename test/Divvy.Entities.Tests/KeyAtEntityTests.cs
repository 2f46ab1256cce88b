using System.Security.Claims;
using Divvy.Client.AspNetCore;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>Endpoints that keep their idempotency keys at an entity (E37).</summary>
[Trait("Category", "Slow")]
public sealed class KeyAtEntityTests
{
    /// <summary>Selects the form of an endpoint that keeps records, as an instance from before a switch has it.</summary>
    private const string Former = "Host: former";

    [Theory]
    [InlineData("/boxes/a/add?amount=")]
    [InlineData("/actions/a?amount=")]
    public async Task Request_Repeated_TakesEffectOnceForEachCallerAndKey_AndHasNoRecord(string path)
    {
        await using var world = await StartAsync();
        (await PostAsync(world, $"{path}5", "Login: sub=ann")).ShouldBe("200 5");
        await world.Cluster.OwnerOf("a").CrashAsync();

        using var repeat = await Web.SendAsync(world.Cluster.Instances[0], $"{path}5", "\"one\"", null, "Login: sub=ann,plan=new", "X-Unknown: 2");

        (await repeat.Content.ReadAsStringAsync(), repeat.Headers.Contains("Idempotent-Replayed")).ShouldBe(("5", true));
        (await PostAsync(world, $"{path}5", $"Login: {ClaimTypes.NameIdentifier}=ann")).ShouldBe("200 5");
        (await PostAsync(world, $"{path}6", "Login: sub=ann")).ShouldMatch("^422 .*KeyReused");
        (await PostAsync(world, $"{path}5", "Login: sub=bob")).ShouldBe("200 10");
        (await PostAsync(world, $"{path}5", "Login: sub=ann,tenant=b")).ShouldBe("200 15");
        (await PostAsync(world, $"{path}5", "X-Api-Key: c")).ShouldBe("200 20");
        (await Web.PostAsync(world.Cluster.Instances[0], $"{path}5", "")).ShouldBe("200 25");
        (await world.ExportAsync()).ShouldNotContain(one => one.Key.Name == ValueNames.Record);
    }

    [Fact]
    public async Task Key_BelongsToItsEntity_AndToTheValuesOfItsContext()
    {
        await using var world = await StartAsync();

        (await PostAsync(world, "/boxes/a/add?amount=5")).ShouldBe("200 5");
        (await PostAsync(world, "/boxes/b/add?amount=7")).ShouldBe("200 7");
        (await PostAsync(world, "/boxes/c/region?region=eu")).ShouldBe("200 1");
        (await PostAsync(world, "/boxes/c/region?region=eu")).ShouldBe("200 1");
        (await PostAsync(world, "/boxes/c/region?region=us")).ShouldMatch("^422 .*KeyReused");
        (await PostAsync(world, "/boxes/d/add?amount=1")).ShouldBe("200 1");
        (await PostAsync(world, "/boxes/d/as-user")).ShouldMatch("^422 .*KeyReused");
    }

    [Fact]
    public async Task Key_LastsAsLongAsTheProcessOfItsEndpointSays()
    {
        await using var world = await StartAsync();
        var front = world.Cluster.Instances.First(one => one != world.Cluster.OwnerOf("a"));
        front.Services.GetRequiredKeyedService<EntityTransport>(World.Space).Options.IdempotencyRetention = TimeSpan.FromHours(10);
        await Web.PostAsync(front, "/boxes/a/add?amount=5");

        await world.AdvanceAsync(TimeSpan.FromHours(9));

        (await Web.PostAsync(front, "/boxes/a/add?amount=5")).ShouldBe("200 5");
    }

    [Fact]
    public async Task Refusal_ThatIsAResult_IsFinalForItsKey_AndAFailureIsNot()
    {
        await using var world = await StartAsync();
        world.Script.Fail("add 5");
        (await PostAsync(world, "/boxes/a/take?amount=5")).ShouldBe("200 false");
        (await Web.PostAsync(world.Cluster.Instances[0], "/boxes/a/add?amount=5", "two")).ShouldStartWith("500");
        world.Script.Steps.Clear();

        (await Web.PostAsync(world.Cluster.Instances[0], "/boxes/a/add?amount=5", "two")).ShouldBe("200 5");
        (await PostAsync(world, "/boxes/a/take?amount=5")).ShouldBe("200 false");
    }

    [Fact]
    public async Task Repeat_WhileTheFirstRuns_WaitsForItsResult()
    {
        await using var world = await StartAsync();
        var held = world.Script.Hold("add 5");
        var first = PostAsync(world, "/boxes/a/add?amount=5");
        await world.EnteredAsync("add 5");

        var repeat = Web.PostAsync(world.Cluster.Instances[1], "/boxes/a/add?amount=5");
        await Eventually.Until(() => ShardOf(world, "a").Turns.Activations.WaitingCount == 1, "the repeat");
        held.SetResult();

        (await Task.WhenAll(first, repeat)).ShouldBe(["200 5", "200 5"]);
    }

    [Theory]
    [InlineData("twice", "is its second call", 1)]
    [InlineData("caught", "is its second call", 1)]
    [InlineData("read-first", "is its second call", 0)]
    [InlineData("wait-first", "follows a wait", 0)]
    [InlineData("other", "it calls Cashbox/other.Add", 0)]
    [InlineData("class", "it calls Probe/", 0)]
    [InlineData("own-key", "has a key of its own", 0)]
    [InlineData("new-id", "it uses NewId", 0)]
    [InlineData("store", "it writes to the ShardStore", 0)]
    public async Task Handler_ThatDoesMore_FailsWithOrWithoutAKey(string path, string reason, int sum)
    {
        await using var world = await StartAsync();
        foreach (var key in new[] { "", "one" })
        {
            (await Web.PostAsync(world.Cluster.Instances[0], $"/boxes/a{key}/{path}", key)).ShouldMatch($"^500 .*declared to make one call.*{reason}");

            (await CashboxOf(world, $"a{key}").SumAsync(), await CashboxOf(world, "other").SumAsync()).ShouldBe((sum, 0));
        }
    }

    [Fact]
    public async Task Iterator_GetsNoIdentifier_BecauseItsRepeatWouldGetAnother()
    {
        await using var world = await StartAsync();

        (await PostAsync(world, "/boxes/a/iterator")).ShouldMatch("^500 .*it uses NewId");
    }

    [Fact]
    public async Task Group_LeavesOtherCallsToGet_ToFilters_AndToAnEndpointThatOverridesIt()
    {
        await using var world = await StartAsync();
        var id = Guid.NewGuid();

        (await PostAsync(world, "/boxes/a/general"), await PostAsync(world, "/boxes/a/general")).ShouldBe(("200 2", "200 2"));
        (await PostAsync(world, "/boxes/b/filtered"), await PostAsync(world, "/boxes/b/filtered")).ShouldBe(("200 1", "200 1"));
        (await PostAsync(world, $"/boxes/{id:N}/parsed"), await PostAsync(world, $"/boxes/{id:B}/parsed")).ShouldBe(("200 1", "200 1"));
        (await world.Cluster.CreateClient().GetStringAsync("/boxes/a/both")).ShouldBe("3");
    }

    [Fact]
    public async Task Body_IsBoundAsUsual()
    {
        await using var world = await StartAsync();
        foreach (var (amount, expected) in new[] { (5, 200), (5, 200), (6, 422) })
        {
            using var response = await Web.SendAsync(world.Cluster.Instances[0], "/boxes/a/body", "one", JsonContent.Create(new Payment(amount)));
            ((int)response.StatusCode).ShouldBe(expected);
        }

        (await CashboxOf(world, "a").SumAsync()).ShouldBe(5);
    }

    [Theory]
    [InlineData("add?amount=1", "Login: uid=ann", "Login: uid=ann,exp=2", "Login: uid=bob")]
    [InlineData("add?amount=1", "Login: client_id=web,email=a", "Login: client_id=web,email=a,jti=2", "Login: client_id=web,email=b")]
    [InlineData("add?amount=1", "Authorization: Bearer ann", "Authorization: Bearer ann", "Authorization: Bearer bob")]
    [InlineData("add?amount=1", $"Login: {ClaimTypes.Name}=jo,uid=1", $"Login: {ClaimTypes.Name}=jo,uid=1,exp=2", $"Login: {ClaimTypes.Name}=jo,uid=2")]
    [InlineData("declared", "Login: uid=ann", "Login: uid=ann,exp=2", "Login: uid=bob")]
    [InlineData("recorded", "Login: client_id=web,email=a", "Login: client_id=web,email=a,jti=2", "Login: client_id=web,email=b")]
    public async Task Caller_ThatNoKnownClaimNames_NeverGetsTheResultOfAnother(string path, string first, string repeat, string other)
    {
        await using var world = await StartAsync();

        (await PostAsync(world, $"/boxes/a/{path}", first)).ShouldBe("200 1");
        (await PostAsync(world, $"/boxes/a/{path}", repeat)).ShouldBe("200 1");
        (await PostAsync(world, $"/boxes/a/{path}", other)).ShouldStartWith("422");
    }

    [Fact]
    public async Task Repeat_ThatIsRejected_GetsItsProblem_WhateverAFilterDoesWithTheResult()
    {
        await using var world = await StartAsync();

        (await PostAsync(world, "/boxes/a/wrapped?amount=1")).ShouldBe("""200 {"data":1}""");
        (await PostAsync(world, "/boxes/a/wrapped?amount=2")).ShouldMatch("^422 {.*KeyReused.*}$");
    }

    [Fact]
    public async Task Request_DoesNotEndBeforeItsCall_EvenIfItsHandlerDoes()
    {
        await using var world = await StartAsync();
        await Web.PostAsync(world.Cluster.Instances[0], "/boxes/a/general", "other");
        var held = world.Script.Hold("add 5");

        var response = PostAsync(world, "/boxes/a/unawaited");
        await world.EnteredAsync("add 5");
        response.IsCompleted.ShouldBeFalse();
        held.SetResult();

        (await response, await CashboxOf(world, "a").SumAsync()).ShouldBe(("202 ", 7));
    }

    [Fact]
    public async Task Repeat_AfterADeletion_NeverRunsAgain_AndOnlyTheDeletingCallKeepsItsResult()
    {
        await using var world = await StartAsync();
        await PostAsync(world, "/boxes/a/add?amount=5");
        (await Web.PostAsync(world.Cluster.Instances[0], "/boxes/a/remove", "two")).ShouldBe("200 5");
        (await Web.PostAsync(world.Cluster.Instances[0], "/boxes/a/add?amount=1", "three")).ShouldBe("200 1");

        (await PostAsync(world, "/boxes/a/add?amount=5")).ShouldMatch("^504 .*removed when the entity was deleted");
        (await Web.PostAsync(world.Cluster.Instances[0], "/boxes/a/remove", "two")).ShouldBe("200 5");
        (await CashboxOf(world, "a").SumAsync()).ShouldBe(1);
    }

    [Theory]
    [InlineData("add?amount=5", "200 5", 5, true)]
    [InlineData("add?amount=5", "200 5", 5, false)]
    [InlineData("take?amount=5", "200 false", 0, true)]
    [InlineData("take?amount=5", "200 false", 0, false)]
    public async Task Repeat_ThatReachesTheOtherFormOfItsEndpoint_GetsTheFirstResponse(string path, string response, int sum, bool isFormerFirst)
    {
        await using var world = await StartAsync();
        string[] first = isFormerFirst ? [Former] : [];
        string[] second = isFormerFirst ? [] : [Former];
        (await PostAsync(world, $"/boxes/a/{path}", first)).ShouldBe(response);
        await CashboxOf(world, "a").AddAsync(100);
        await world.Cluster.OwnerOf("a").CrashAsync();
        await world.AdvanceAsync(TimeSpan.FromMinutes(59));

        (await PostAsync(world, $"/boxes/a/{path}", second)).ShouldBe(response);

        (await CashboxOf(world, "a").SumAsync()).ShouldBe(sum + 100);
        (await Web.PostAsync(world.Cluster.Instances[0], "/boxes/a/add?amount=1", "two", second)).ShouldBe($"200 {sum + 101}");
        (await Web.PostAsync(world.Cluster.Instances[0], "/boxes/a/add?amount=1", "two", first)).ShouldBe($"200 {sum + 101}");
    }

    [Fact]
    public async Task Request_ThatFailedAfterItsCallInTheFormerForm_IsFinishedInTheNewOne()
    {
        await using var world = await StartAsync();
        world.Script.Fail("called");
        (await PostAsync(world, "/boxes/a/add?amount=5", Former)).ShouldStartWith("500");
        world.Script.Steps.Clear();

        (await PostAsync(world, "/boxes/a/add?amount=5")).ShouldBe("200 5");
        (await PostAsync(world, "/boxes/a/add?amount=5")).ShouldBe("200 5");
        (await CashboxOf(world, "a").SumAsync()).ShouldBe(5);
    }

    [Theory]
    [InlineData("renamed", true, "^200 5$")]
    [InlineData("renamed", false, "^422 ")]
    [InlineData("signed", true, "^200 5$")]
    [InlineData("signed", false, "^200 5$")]
    public async Task Switch_ThatAlsoChangesTheMethodOrTheBuiltInCaller_HasOneEffect(string path, bool isFormerFirst, string expected)
    {
        await using var world = await StartAsync();
        string[] current = ["Login: sub=ann"];
        string[] former = [.. current, Former];

        (await PostAsync(world, $"/boxes/a/{path}", isFormerFirst ? former : current)).ShouldBe("200 5");

        (await PostAsync(world, $"/boxes/a/{path}", isFormerFirst ? current : former)).ShouldMatch(expected);
        (await CashboxOf(world, "a").SumAsync()).ShouldBe(5);
    }

    [Fact]
    public async Task Request_WithARecord_FindsItsKeyAtTheEntity_AlsoInALaterAttempt()
    {
        await using var world = await StartAsync();
        (await PostAsync(world, "/boxes/a/audited")).ShouldBe("200 5");
        world.Script.Fail("audited");
        (await PostAsync(world, "/boxes/a/audited", Former)).ShouldStartWith("500");
        world.Script.Steps.Clear();

        (await PostAsync(world, "/boxes/a/audited", Former)).ShouldBe("200 5");

        (await CashboxOf(world, "a").SumAsync(), await CashboxOf(world, "audit").SumAsync()).ShouldBe((5, 1));
    }

    [Fact]
    public async Task Request_ToAnotherPath_IsNotTakenForARepeat()
    {
        await using var world = await StartAsync();
        (await PostAsync(world, "/boxes/a/add?amount=1")).ShouldBe("200 1");

        (await PostAsync(world, "/boxes/a/general")).ShouldBe("200 3");
    }

    [Fact]
    public async Task Request_BesideAnOlderRelease_HasARecord()
    {
        await using var world = await StartAsync();
        var owner = world.Cluster.OwnerOf("a");
        var front = world.Cluster.Instances.First(one => one != owner);
        owner.Services.GetRequiredKeyedService<EntityTransport>(World.Space).OlderInstances.Observe(EntityRequest.KeysProtocol - 1);

        (await Web.PostAsync(front, "/boxes/a/add?amount=5")).ShouldBe("200 5");

        var record = (await world.ExportAsync()).Where(one => one.Key.Name == ValueNames.Record).ShouldHaveSingleItem();
        RequestRecord.Parser.ParseFrom(record.Value!.Value.Span).Response.ShouldNotBeNull();
        (await Web.PostAsync(owner, "/boxes/a/add?amount=5")).ShouldBe("200 5");
    }

    [Fact]
    public async Task Declaration_ThatCannotWork_FailsAtOnce()
    {
        await using var world = await Web.StartAsync(
            routes => routes.MapControllers(), more: services => services.AddEntity<Cashbox>().AddControllers().AddApplicationPart(typeof(CashboxController).Assembly));
        (await PostAsync(world, "/actions/a?amount=1")).ShouldMatch("^500 .*needs WithIdempotencyKey");

        var failure = await Should.ThrowAsync<Exception>(() => Web.StartAsync(routes => routes.MapPost("/x/{key}", () => 1).WithIdempotencyKeyAt<Cashbox>("id")));
        failure.ToString().ShouldContain("has no such parameter");
    }

    private static EntityRef<Cashbox> CashboxOf(World world, string key) => world.ClientFor(key).Get<Cashbox>(key);

    private static EntityShard ShardOf(World world, string key) => (EntityShard)world.ShardsOf(key).Require(Core.Keys.KeyHash.Of(key)).Worker!;

    private static Task<string> PostAsync(World world, string path, params string[] headers) =>
        Web.PostAsync(world.Cluster.Instances[0], path, "one", headers);

    private static Task<World> StartAsync() =>
        Web.StartAsync(Map, more: services => services.AddEntity<Cashbox>().AddControllers().AddApplicationPart(typeof(CashboxController).Assembly));

    private static void Map(IEndpointRouteBuilder routes)
    {
        var entities = routes.ServiceProvider.GetRequiredService<EntityClient>();
        var boxes = routes.MapGroup("/boxes/{id}").WithIdempotencyKeyAt<Cashbox>("id");
        foreach (var group in new[] { boxes, routes.MapGroup("/boxes/{id}").RequireHost("former").WithIdempotencyKey() })
        {
            group.MapPost("/add", async (string id, long amount, Script script) =>
            {
                var sum = await entities.Get<Cashbox>(id).AddAsync(amount);
                await script.RunAsync("called", default);
                return sum;
            });
            group.MapPost("/take", (string id, long amount) => entities.Get<Cashbox>(id).TryTakeAsync(amount));
        }

        var former = routes.MapGroup("/boxes/{id}").RequireHost("former").WithIdempotencyKey();
        former.MapPost("/renamed", (string id) => entities.Get<Cashbox>(id).AddAsync(5));
        boxes.MapPost("/renamed", (string id) => entities.Get<Cashbox>(id).FillAsync(5));
        former.MapPost("/signed", (string id) => entities.Get<Cashbox>(id).AddAsync(5)).WithIdempotencyKey(IdempotencyScopes.SignedInUser);
        boxes.MapPost("/signed", (string id) => entities.Get<Cashbox>(id).AddAsync(5));
        former.MapPost("/audited", async (string id, Script script) =>
        {
            await Add("audit");
            await script.RunAsync("audited", default);
            return await entities.Get<Cashbox>(id).AddAsync(5);
        });
        boxes.MapPost("/audited", (string id) => entities.Get<Cashbox>(id).AddAsync(5));

        boxes.MapPost("/remove", (string id) => entities.Get<Cashbox>(id).RemoveAsync());
        boxes.MapPost("/body", (string id, Payment payment) => entities.Get<Cashbox>(id).AddAsync(payment.Amount));
        boxes.MapPost("/region", (string id, string region) => entities.For(EntityCallContext.Empty.With("region", region)).Get<Cashbox>(id).AddAsync(1));
        boxes.MapPost("/as-user", (string id) => entities.For(new EntityCallContext { User = "ann" }).Get<Cashbox>(id).AddAsync(1));
        boxes.MapPost("/parsed", (Guid id) => entities.Get<Cashbox>(id).AddAsync(1));
        boxes.MapPost("/declared", Add).WithIdempotencyKey(_ => null);
        boxes.MapPost("/recorded", Add).WithIdempotencyKey().WithIdempotencyKey(IdempotencyScopes.SignedInUser);
        boxes.MapPost("/wrapped", (string id, long amount) => entities.Get<Cashbox>(id).AddAsync(amount))
            .AddEndpointFilter(async (context, next) => Results.Ok(new { Data = await next(context) }));
        boxes.MapPost("/unawaited", (string id) =>
        {
            _ = entities.Get<Cashbox>(id).AddAsync(5);
            return Results.Accepted();
        });
        boxes.MapPost("/general", AddTwiceAsync).WithIdempotencyKey();
        boxes.MapPost("/filtered", Add).AddEndpointFilter(async (context, next) =>
        {
            await Add("audit");
            return await next(context);
        });
        boxes.MapGet("/both", async (string id) => await entities.Get<Cashbox>(id).SumAsync() + await entities.Get<Cashbox>("audit").SumAsync());

        boxes.MapPost("/twice", AddTwiceAsync);
        boxes.MapPost("/caught", async (string id) => await ((Task)AddTwiceAsync(id)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing));
        boxes.MapPost("/read-first", async (string id) => await entities.Get<Cashbox>(id).SumAsync() + await Add(id));
        boxes.MapPost("/wait-first", async (string id) => $"{await entities.Get<Cashbox>(id).WaitForOutcomeAsync(TimeSpan.Zero)}{await Add(id)}");
        boxes.MapPost("/other", () => Add("other"));
        boxes.MapPost("/class", (string id) => entities.Get<Probe>(id).AppendAsync("x"));
        boxes.MapPost("/own-key", (string id) => entities.Get<Cashbox>(id).WithIdempotencyKey($"{Guid.NewGuid()}").AddAsync(1));
        boxes.MapPost("/new-id", (string id) => entities.Get<Cashbox>(id).EchoAsync($"{entities.NewId()}"));
        boxes.MapPost("/iterator", () => AsyncEnumerable.Range(0, 1).Select(_ => entities.NewId()));
        boxes.MapPost("/store", (string id, ShardStore store) => store.SetAsync(id, 1)).RequireShard("id");
        routes.MapControllers().WithIdempotencyKey();

        Task<long> Add(string id) => entities.Get<Cashbox>(id).AddAsync(1);

        async Task<long> AddTwiceAsync(string id)
        {
            await Add(id);
            return await Add(id);
        }
    }

    private sealed record Payment(long Amount);
}

[ApiController]
[ApiExplorerSettings(IgnoreApi = true)]
public sealed class CashboxController(EntityClient entities) : ControllerBase
{
    [HttpPost("/actions/{box}")]
    [IdempotencyKeyAt<Cashbox>("box")]
    public Task<long> Add(string box, long amount) => entities.Get<Cashbox>(box).AddAsync(amount);
}
