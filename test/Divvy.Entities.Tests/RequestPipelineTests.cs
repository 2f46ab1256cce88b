using System.Net;
using Divvy.Entities.Tests.Fixtures;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>Requests with a key whose work is done outside of the handler's own code (E12).</summary>
[Trait("Category", "Slow")]
public sealed class RequestPipelineTests
{
    [Theory]
    [InlineData("/result")]
    [InlineData("/iterator")]
    [InlineData("/wrapped")]
    public async Task CodeInAResult_ThatRunsAgain_GetsItsFirstIdentifiersAndReads(string path)
    {
        await using var world = await Web.StartAsync(Map);
        await world["from"].AppendAsync("coin");
        world.Script.Fail("between");
        await Record.ExceptionAsync(() => PostAsync(world, path));
        world.Script.Steps.Clear();

        (await PostAsync(world, path)).ShouldStartWith("200");

        var keys = await world.ClientFor("from").ListAsync<Probe>().ToListAsync();
        keys.Count.ShouldBe(2);
        (await world[keys.Single(key => key != "from")].ItemsAsync()).ShouldBe(["made", "1 item"]);
    }

    [Fact]
    public async Task Filter_ThatChangesAnEntityAfterTheHandler_IsNoPartOfTheRun()
    {
        await using var world = await Web.StartAsync(Map);

        await PostAsync(world, "/filtered");
        (await PostAsync(world, "/filtered")).ShouldStartWith("200");

        (await world["audit"].ItemsAsync()).ShouldBe(["seen"]);
    }

    [Fact]
    public async Task Filter_WhoseCallHasSaidNo_AsksAgainForARepeat()
    {
        await using var world = await Web.StartAsync(Map, more: services => services.AddEntity<Allowance>());
        (await PostAsync(world, "/limited")).ShouldStartWith("429");

        await world.ClientFor("").Get<Allowance>("k").RefillAsync();

        (await PostAsync(world, "/limited")).ShouldStartWith("200");
        (await PostAsync(world, "/limited")).ShouldStartWith("200");
    }

    [Fact]
    public async Task CodeInAResult_OfAnEndpointWithOneCall_CannotChangeAnEntity()
    {
        await using var world = await Web.StartAsync(Map);

        (await PostAsync(world, "/at/from")).ShouldStartWith("500");

        (await world["from"].ItemsAsync()).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("/form")]
    [InlineData("/buffered")]
    public async Task Body_ThatAMiddlewareHasRead_IsCompared(string path)
    {
        await using var world = await Web.StartAsync(Map);

        (await SendAsync("ann")).ShouldBe(HttpStatusCode.OK);
        (await SendAsync("ann")).ShouldBe(HttpStatusCode.OK);
        (await SendAsync("bob")).ShouldBe(HttpStatusCode.UnprocessableEntity);

        async Task<HttpStatusCode> SendAsync(string to)
        {
            using var response = await Web.SendAsync(world.Cluster.Instances[0], path, "one", new FormUrlEncodedContent([new("to", to)]));
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task Body_ThatIsGone_IsLogged()
    {
        await using var world = await Web.StartAsync(Map);

        using var response = await Web.SendAsync(world.Cluster.Instances[0], "/consumed", "one", new StringContent("text"));

        world.Log.Text.ShouldContain("has consumed the body");
    }

    [Fact]
    public async Task GrpcCall_WithAKey_IsRejectedBeforeItRuns()
    {
        await using var world = await Web.StartAsync(Map);
        var content = new ByteArrayContent([0]) { Headers = { ContentType = new("application/grpc") } };

        using var response = await Web.SendAsync(world.Cluster.Instances[0], "/filtered", "one", content);

        response.Headers.GetValues("grpc-status").ShouldBe(["12"]);
        (await world["audit"].ItemsAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Query_NeedsNoKey()
    {
        await using var world = await Web.StartAsync(Map);
        using var request = new HttpRequestMessage(HttpMethod.Query, "/query");

        using var response = await world.Cluster.Instances[0].CreateClient().SendAsync(request);

        response.StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    private static Task<string> PostAsync(World world, string path) => Web.PostAsync(world.Cluster.Instances[0], path);

    private static void Map(IEndpointRouteBuilder routes)
    {
        var script = routes.ServiceProvider.GetRequiredService<Script>();
        var entities = routes.ServiceProvider.GetRequiredService<EntityClient>();
        var api = routes.MapGroup("/").WithIdempotencyKey();
        api.MapPost("/result", () => new WorkingResult(MoveAsync));
        api.MapPost("/iterator", Iterate);
        api.MapPost("/wrapped", Iterate).AddEndpointFilter(async (context, next) => Results.Ok(new { Data = await next(context) }));
        api.MapPost("/filtered", () => Results.Ok(1)).AddEndpointFilter(async (context, next) =>
        {
            var result = await next(context);
            await entities.Get<Probe>("audit").AppendAsync("seen");
            return result;
        });
        api.MapPost("/limited", () => 1).AddEndpointFilter(
            async (context, next) => await entities.Get<Allowance>("k").TakeAsync() ? await next(context) : Results.StatusCode(429));
        api.MapMethods("/query", [HttpMethods.Query], () => 1).RequireIdempotencyKey();
        routes.MapPost("/at/{id}", (string id) => new WorkingResult(() => entities.Get<Probe>(id).AppendAsync("late")))
            .WithIdempotencyKeyAt<Probe>("id");
        ReadFirst(api.MapPost("/form", () => 1), request => request.ReadFormAsync());
        ReadFirst(api.MapPost("/consumed", () => 1), request => request.Body.CopyToAsync(Stream.Null));
        ReadFirst(api.MapPost("/buffered", () => 1), request =>
        {
            request.EnableBuffering();
            return request.Body.CopyToAsync(Stream.Null);
        });

        async Task MoveAsync()
        {
            var items = await entities.Get<Probe>("from").ItemsAsync();
            var made = entities.Get<Probe>(entities.NewId());
            await entities.Get<Probe>("from").AppendAsync("taken");
            await made.AppendAsync("made");
            await script.RunAsync("between", default);
            await made.AppendAsync($"{items.Count} item");
        }

        async IAsyncEnumerable<int> Iterate()
        {
            await MoveAsync();
            yield return 1;
        }
    }

    /// <summary>Reads the request before Divvy sees it, as a middleware does.</summary>
    private static void ReadFirst(RouteHandlerBuilder endpoint, Func<HttpRequest, Task> read) => endpoint.WithIdempotencyKey().Finally(builder =>
    {
        var inner = builder.RequestDelegate!;
        builder.RequestDelegate = async context =>
        {
            await read(context.Request);
            await inner(context);
        };
    });

    /// <summary>Does the work of its endpoint when it is executed, as the results of FastEndpoints do.</summary>
    private sealed class WorkingResult(Func<Task> work) : IResult
    {
        public Task ExecuteAsync(HttpContext httpContext) => work();
    }
}

public sealed class Allowance : Entity<int>
{
    public void Refill() => State = 1;

    public bool Take() => State > 0 && State-- > 0;
}
