using System.Net;
using System.Security.Claims;
using Divvy.Client.AspNetCore;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;
using Divvy.TestKit;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>The record of a request with an <c>Idempotency-Key</c> (E12).</summary>
[Trait("Category", "Slow")]
public sealed class RequestTests
{
    private static readonly TimeSpan Lease = RecordOperation.Lease + TimeSpan.FromSeconds(1);

    [Fact]
    public async Task Repeat_OfARequestThatMakesANewKey_GetsTheFirstResponse()
    {
        await using var world = await StartAsync();
        using var first = await Web.SendAsync(world.Cluster.Instances[0], "/orders", "one", null);

        using var repeat = await Web.SendAsync(world.Cluster.Instances[1], "/orders", "\"one\"", null);

        repeat.StatusCode.ShouldBe(HttpStatusCode.Created);
        repeat.Headers.Location.ShouldBe(first.Headers.Location);
        repeat.Headers.GetValues("Order-Total").ShouldBe(["30"]);
        (first.Headers.Contains("Idempotent-Replayed"), repeat.Headers.Contains("Idempotent-Replayed")).ShouldBe((false, true));
        (await world.ClientFor("k").ListAsync<Probe>().CountAsync()).ShouldBe(1);
        (await PostAsync(world, "/append/other?item=x")).ShouldMatch("^422 .*another request");
    }

    [Fact]
    public async Task Record_OfASmallResponse_CountsAtMost120Bytes_AndKeepsItsContentType()
    {
        await using var world = await StartAsync();
        using var first = await Web.SendAsync(world.Cluster.Instances[0], "/append/k?item=x", "one", null);

        using var repeat = await Web.SendAsync(world.Cluster.Instances[1], "/append/k?item=x", "one", null);

        $"{repeat.Content.Headers.ContentType}".ShouldBe("application/json; charset=utf-8");
        var record = (await world.ExportAsync()).Single(one => ValueKinds.Of(one.Key.Name) == ValueKind.Request);
        SpaceUse.RoomOf(record.Key, record.Value!.Value.Length).ShouldBeLessThanOrEqualTo(120);
    }

    [Fact]
    public async Task FinishedRecord_AcceptsOnlyARetryOfItsResponse()
    {
        await using var world = await StartAsync();
        var attempt = new RecordClient(world.ClientFor("k").Transport, "k");
        var response = new FinalResponse { Whole = ByteString.CopyFromUtf8("first") };
        await attempt.BeginAsync(ByteString.CopyFrom(new byte[32]));
        await attempt.UpdateAsync(new() { Response = response });

        await attempt.UpdateAsync(new() { Response = response });

        await Should.ThrowAsync<EntityException>(attempt.UpdateAsync(new() { Response = new() }));
        await Should.ThrowAsync<EntityException>(attempt.UpdateAsync(new() { Page = response.Whole }));
        await Should.ThrowAsync<EntityException>(attempt.UpdateAsync(new() { Forget = true }));
    }

    /// <summary>The journal moves between the record and a value of its own as its size changes.</summary>
    [Theory]
    [InlineData(10, 10)]
    [InlineData(10, 600)]
    [InlineData(600, 10)]
    public async Task Journal_OfAnySize_ReachesTheNextAttemptInItsLastVersion(int firstBytes, int lastBytes)
    {
        await using var world = await StartAsync();
        var transport = world.ClientFor("k").Transport;
        var fingerprint = ByteString.CopyFrom(new byte[32]);
        var last = ByteString.CopyFromUtf8(new('b', lastBytes));
        var failed = new RecordClient(transport, "k");
        await failed.BeginAsync(fingerprint);
        await failed.UpdateAsync(new() { Page = ByteString.CopyFromUtf8(new('a', firstBytes)) });
        await failed.UpdateAsync(new() { PageIndex = 1, Page = last });
        await failed.UpdateAsync(new() { Page = last });
        await failed.UpdateAsync(new() { Release = true });
        (await world.ValuesAsync("k", ValueKind.Step, type: "")).Count.ShouldBe(firstBytes == lastBytes ? 1 : 2);

        var repeat = new RecordClient(transport, "k");

        (await repeat.BeginAsync(fingerprint))!.Result.ShouldBe(last);
        await repeat.UpdateAsync(new() { Response = new() });
        (await world.ValuesAsync("k", ValueKind.Step, type: "")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Key_AfterItsRetention_StartsANewRequestWithNewIdentifiers()
    {
        await using var world = await StartAsync();
        var first = await PostAsync(world, "/ids");
        await world.AdvanceAsync(TimeSpan.FromMinutes(59));
        (await PostAsync(world, "/ids")).ShouldBe(first);

        await world.AdvanceAsync(TimeSpan.FromMinutes(2));

        (await PostAsync(world, "/ids")).ShouldNotBe(first);
    }

    [Fact]
    public async Task Request_ThatFailsBeforeAnyCall_KeepsAnIdentifierThatItHasUsed()
    {
        await using var world = await StartAsync();
        world.Script.Fail("identified");
        (await PostAsync(world, "/ids")).ShouldStartWith("500");
        world.Script.Steps.Clear();

        var repeat = await PostAsync(world, "/ids");

        world.Script.RunsOf(repeat["200 ".Length..]).ShouldBe(2);
    }

    [Fact]
    public async Task Request_ThatWasRejectedWithoutAnEffect_CanBeCorrectedUnderItsKey()
    {
        await using var world = await StartAsync();
        (await PostAsync(world, "/append/k")).ShouldNotStartWith("200");
        (await PostAsync(world, "/append/k?item=invalid")).ShouldStartWith("400");

        (await PostAsync(world, "/append/k?item=x")).ShouldBe("200 1");
    }

    [Fact]
    public async Task Request_WhoseLaterCallIsRejected_DoesNotSayThatNothingHasHappened_AndContinuesInARepeat()
    {
        await using var world = await StartAsync();
        world.Script.Steps["between"] = _ => Task.Run(() => world.Cluster.FailNextWrite(ShardStoreFailure.Full), CancellationToken.None);
        (await PostAsync(world, "/both")).ShouldMatch("^504 .*A part of the request has taken effect");
        world.Script.Steps.Clear();

        (await PostAsync(world, "/both")).ShouldBe("200 1 1");
    }

    [Fact]
    public async Task Attempt_ThatWasFrozenAndSuperseded_MakesNoFurtherCall()
    {
        await using var world = await StartAsync();
        var held = world.Script.Hold("between");
        var frozen = Web.PostAsync(world.Cluster.Instances[0], "/both");
        await world.EnteredAsync("between");
        world.Script.Steps.Clear();

        await Eventually.Until(
            async () =>
            {
                await world.AdvanceAsync(Lease);
                return await Web.PostAsync(world.Cluster.Instances[1], "/both") == "200 1 1";
            },
            "the takeover");
        held.SetResult();

        (await frozen).ShouldMatch("^504 .*taken over");
        (await world["second"].ItemsAsync()).ShouldBe(["x"]);
    }

    [Theory]
    [InlineData(300_000, "200")]
    [InlineData(8 << 20, "200")]
    [InlineData((8 << 20) + 1, "504")]
    public async Task Response_OfAnySize_IsSent_AndReplayedUpToTheLimit(int length, string repeated)
    {
        await using var world = await StartAsync();
        var first = await PostAsync(world, $"/large?length={length}");

        var repeat = await PostAsync(world, $"/large?length={length}");

        first.Length.ShouldBe("200 ".Length + length);
        repeat[..3].ShouldBe(repeated);
        (repeat == first).ShouldBe(repeated == "200");
        world.Script.RunsOf("large").ShouldBe(1);
    }

    [Fact]
    public async Task Upload_RepeatedWithAnotherBoundary_IsARepeat_AndUsesNoFile()
    {
        await using var world = await StartAsync();

        (await UploadAsync("a")).ShouldBe(HttpStatusCode.OK);
        (await UploadAsync("a")).ShouldBe(HttpStatusCode.OK);
        (await UploadAsync("b")).ShouldBe(HttpStatusCode.UnprocessableEntity);

        world.Script.RunsOf(nameof(MemoryStream)).ShouldBe(1);

        async Task<HttpStatusCode> UploadAsync(string letter)
        {
            using var form = new MultipartFormDataContent { { new StringContent(new string(letter[0], 2_000_000)), "file" } };
            using var response = await Web.SendAsync(world.Cluster.Instances[0], "/upload", "one", form);
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task EventStream_OfAKeyedRequest_IsNotHeldBack()
    {
        await using var world = await StartAsync();
        var held = world.Script.Hold("streamed");
        using var request = new HttpRequestMessage(HttpMethod.Post, "/stream") { Headers = { { "Idempotency-Key", "one" } } };

        using var response = await world.Cluster.CreateClient().SendAsync(request, HttpCompletionOption.ResponseHeadersRead).Within("the headers");
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());

        (await reader.ReadLineAsync().Within("the first event")).ShouldBe("data: 1");
        held.SetResult();
        await reader.ReadToEndAsync();
        (await PostAsync(world, "/stream")).ShouldBe("200 data: 1  data: 2  ");
    }

    [Theory]
    [InlineData("/whose", "Login: client_id=ann", "Login: client_id=bob")]
    [InlineData("/whose", "Login: sub=7,tid=a", "Login: sub=7,tid=b")]
    [InlineData("/whose", "X-Api-Key: ann", "X-Api-Key: bob")]
    [InlineData("/whose/a", "Login: client_id=ann", "Login: client_id=bob")]
    [InlineData("/whose/a", "X-Forwarded-User: ann", "X-Forwarded-User: bob")]
    [InlineData("/filtered", "Pass: ann", "Pass: bob")]
    [InlineData("/scoped", "Shop: a", "Shop: b")]
    public async Task Callers_WithTheSameKey_EachTakeEffectOnce(string path, string ann, string bob)
    {
        await using var world = await StartAsync();

        string[] responses = [await PostAsync(world, path, ann), await PostAsync(world, path, bob), await PostAsync(world, path, ann), await PostAsync(world, path, bob)];

        responses.Select(one => one.Replace("wrapped ", "")).ShouldBe(["200 1", "200 2", "200 1", "200 2"]);
    }

    [Theory]
    [InlineData("/filtered", "200 wrapped 1")]
    [InlineData("/controller", "200 1")]
    public async Task Repeat_PassesAllFilters_WhereverTheyWereAdded(string path, string expected)
    {
        await using var world = await StartAsync();
        (await PostAsync(world, path, "Pass: ann")).ShouldBe(expected);

        (await PostAsync(world, path)).ShouldStartWith("401");
        (await PostAsync(world, path, "Pass: ann")).ShouldBe(expected);
        world.Script.Fail("revoked");
        (await PostAsync(world, path, "Pass: ann")).ShouldStartWith("500");
    }

    [Fact]
    public async Task Call_OfAFilter_TakesEffectOnce()
    {
        await using var world = await StartAsync();

        await PostAsync(world, "/metered");
        await PostAsync(world, "/metered");

        (await world["k"].ItemsAsync()).ShouldBe(["filter", "handler"]);
    }

    [Theory]
    [InlineData("/append/hot?item=x", "Probe")]
    [InlineData("/whose/hot", "")]
    public async Task Requests_ToOneKey_LeaveNothingThereThatGrowsWithTheirNumber(string path, string type)
    {
        await using var world = await StartAsync();

        for (var request = 0; request < 40; request++)
            (await Web.PostAsync(world.Cluster.Instances[0], path, $"key-{request}")).ShouldBe($"200 {request + 1}");

        (await world.ValuesAsync("hot", ValueKind.Once, type)).Keys.ShouldBe(type is "" ? [] : ["~request"]);
        (await world.ValuesAsync("hot", ValueKind.Slot)).Count.ShouldBeLessThanOrEqualTo(1);
    }

    [Fact]
    public async Task Records_AtTheirLimit_RejectOnlyNewKeys_AlsoAtTheNextOwner_UntilTheyExpire()
    {
        await using var world = await StartAsync(options => options.MaxIdempotencyBytes = 4 * 250);
        var responses = new List<string>();
        for (var request = 0; request < 60; request++)
            responses.Add(await Web.PostAsync(world.Cluster.Instances[0], "/append/k?item=x", $"key-{request}"));

        responses.Count(one => one.StartsWith("200", StringComparison.Ordinal)).ShouldBe(4 * 3);
        responses[^1].ShouldMatch("^429 .*MaxIdempotencyBytes");
        world.Log.Text.ShouldContain("Requests with a new idempotency key are rejected");
        (await Web.PostAsync(world.Cluster.Instances[0], "/append/k?item=x", "key-0")).ShouldBe("200 1");
        (await Web.PostAsync(world.Cluster.Instances[0], "/append/k?item=x", "")).ShouldBe("200 13");

        var record = ValueNames.Digest($"caller/{RequestName.Of("", "key-0", "").Record}");
        await world.Cluster.OwnerOf(record).CrashAsync();
        await Web.PostAsync(world.Cluster.Instances[0], "/append/k?item=x", "key-0");
        var shard = (EntityShard)world.ShardsOf(record).Require(Core.Keys.KeyHash.Of(record)).Worker!;
        await Eventually.Until(() => shard.KeySpace.RejectRecord() is not null, "the count of the stored records");
        await world.AdvanceAsync(TimeSpan.FromMinutes(61));
        shard.KeySpace.RejectRecord().ShouldBeNull();
    }

    [Fact]
    public async Task Request_ThatAnOlderVersionHasServed_IsRecognizedByItsReceipts()
    {
        await using var world = await StartAsync();
        var call = new Call { Invocation = new() { Method = "Append", Arguments = { ByteString.CopyFromUtf8("\"x\"") } }, Page = "older", Number = 1 };
        call.Once = new() { Name = ValueNames.Digest("0/19/LOCAL AUTHORITY ann/one") };
        // The transport states the current protocol.
        world.Cluster.OwnerOf("k").Services.GetRequiredKeyedService<EntityTransport>(World.Space).OlderInstances.Observe(protocol: 0);
        await world.ClientFor("k").Transport.SendAsync("k", new() { Type = nameof(Probe), Call = call }, default);

        (await PostAsync(world, "/append/k?item=x", "Login: sub=ann")).ShouldBe("200 1");

        world.Script.RunsOf("x").ShouldBe(1);
    }

    [Fact]
    public async Task Requests_BesideAnOlderVersion_LeaveItsReceipts_WithoutSharingThem()
    {
        await using var world = await StartAsync();
        foreach (var instance in world.Cluster.Instances)
            instance.Services.GetRequiredService<EntityClient>().Transport.OlderInstances.Observe(protocol: 0);

        (await PostAsync(world, "/append/k?item=x", "Login: client_id=ann")).ShouldBe("200 1");
        (await PostAsync(world, "/append/k?item=x", "Login: client_id=bob")).ShouldBe("200 2");

        (await world.ValuesAsync("k", ValueKind.Once)).Keys.ShouldContain(ValueNames.Digest("0///one"));
    }

    private static Task<string> PostAsync(World world, string path, params string[] headers) =>
        Web.PostAsync(world.Cluster.Instances[0], path, "one", headers);

    private static Task<World> StartAsync(Action<EntityOptions>? options = null) =>
        Web.StartAsync(Map, options, services => services.AddControllers().AddApplicationPart(typeof(RequestTests).Assembly));

    private static void Map(IEndpointRouteBuilder routes)
    {
        var script = routes.ServiceProvider.GetRequiredService<Script>();
        var entities = routes.ServiceProvider.GetRequiredService<EntityClient>();
        var api = routes.MapGroup("/").WithIdempotencyKey();
        routes.MapControllers().WithIdempotencyKey();
        MapBodies(api, script);
        api.MapPost("/orders", async (HttpResponse response) =>
        {
            var id = Guid.NewGuid().ToString();
            await entities.Get<Probe>(id).AppendAsync("placed");
            response.Headers["Order-Total"] = "30";
            return Results.Created($"/orders/{id}", id);
        });
        api.MapPost("/ids", async () =>
        {
            var ids = $"{entities.RequestId} {entities.NewId()} {entities.NewId()}";
            await script.RunAsync(ids, default);
            await script.RunAsync("identified", default);
            return ids;
        });
        api.MapPost("/append/{key}", async (string key, string item) =>
            item == "invalid" ? Results.BadRequest() : Results.Ok(await entities.Get<Probe>(key).AppendAsync(item)));
        api.MapPost("/both", async () =>
        {
            var first = await entities.Get<Probe>("first").AppendAsync("x");
            await script.RunAsync("between", default);
            return $"{first} {await entities.Get<Probe>("second").AppendAsync("x")}";
        });
        Func<Task<int>> append = () => entities.Get<Probe>("k").AppendAsync("handler");
        api.MapPost("/whose", append);
        api.MapPost("/whose/{key}", (string key, ShardStore store) => store.UpdateAsync<int>(key, count => count + 1)).RequireShard("key");
        api.MapPost("/scoped", append).WithIdempotencyKey(context => context.Request.Headers["Shop"]);
        api.MapPost("/metered", append).AddEndpointFilter(async (call, next) =>
        {
            await entities.Get<Probe>("k").AppendAsync("filter");
            return await next(call);
        });
        api.MapPost("/filtered", append).AddEndpointFilter(async (call, next) =>
        {
            await script.RunAsync("revoked", default);
            if (call.HttpContext.Request.Headers["Pass"] is not [{ } name])
                return Results.Unauthorized();
            call.HttpContext.User = new(new ClaimsIdentity([new("sub", name)], "filter"));
            return $"wrapped {(int)(await next(call))!}";
        });
    }

    private static void MapBodies(RouteGroupBuilder api, Script script)
    {
        api.MapPost("/large", async (int length) =>
        {
            await script.RunAsync("large", default);
            return Random.Shared.GetHexString(length);
        });
        api.MapPost("/upload", (HttpRequest request) => script.RunAsync(request.Body.GetType().Name, default));
        api.MapPost("/stream", async (HttpResponse response) =>
        {
            response.ContentType = "text/event-stream";
            await response.WriteAsync("data: 1\n\n");
            await script.RunAsync("streamed", default);
            await response.WriteAsync("data: 2\n\n");
        });
    }
}

[ApiController]
public sealed class AppendController(EntityClient entities, Script script) : Controller
{
    [HttpPost("/controller")]
    public Task<int> Append() => entities.Get<Probe>("k").AppendAsync("x");

    public override async Task OnActionExecutionAsync(ActionExecutingContext context, ActionExecutionDelegate next)
    {
        await script.RunAsync("revoked", default);
        if (Request.Headers.ContainsKey("Pass"))
            await next();
        else
            context.Result = Unauthorized();
    }
}
