using System.Net;
using Divvy.Client.AspNetCore;
using Divvy.Client.Calls;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Client.Tests.EndToEnd;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Tests.Endpoints;

/// <summary>One instance that owns all shards and uses the store from endpoints and calls.</summary>
public sealed class StoreEndpointTests : IAsyncLifetime
{
    private const int Shards = 8;

    private readonly CollectedLog log = new(LogLevel.Warning);
    private readonly HttpClient http = new();
    private LocalCluster server = null!;
    private WebApplication app = null!;

    public async Task InitializeAsync()
    {
        server = await LocalCluster.StartAsync("counters", Shards);
    }

    public async Task DisposeAsync()
    {
        http.Dispose();
        app.Services.GetRequiredService<ShardHost>().Kill();
        await app.DisposeAsync();
        await server.DisposeAsync();
    }

    [Fact]
    public async Task ForeignKey_OnOneInstance_IsWarnedOfOnce()
    {
        await StartAsync();
        (await http.GetAsync("/own/ann")).EnsureSuccessStatusCode();
        log.Lines.ShouldBeEmpty();

        foreach (var key in (string[])["ann", "bob", "cy"])
            (await http.GetAsync($"/foreign/{key}")).EnsureSuccessStatusCode();

        var warning = log.Lines.ShouldHaveSingleItem();
        warning.ShouldContain("key 'ann' uses the store with the key 'cart:ann'");
        warning.ShouldContain("new StateKey(\"ann\", \"name\")");
    }

    [Fact]
    public async Task ForeignKey_WithRejectForeignKeys_FailsRequestsAndCalls()
    {
        await StartAsync(rejects: true);
        (await http.GetAsync("/own/ann")).EnsureSuccessStatusCode();

        (await (await http.GetAsync("/foreign/ann")).Content.ReadAsStringAsync()).ShouldContain("cart:ann");
        var call = await Should.ThrowAsync<ShardCallException>(
            app.Services.GetRequiredService<ShardCaller>().CallAsync<string, int>("ann", "cart:ann").AsTask());
        call.GetStoreFailure().ShouldBe(ShardStoreFailure.NotOwner);
        call.Message.ShouldContain("key 'ann' uses the store with the key 'cart:ann'");
    }

    [Fact]
    public async Task ForeignKey_OfAnotherInstance_NamesBothKeys()
    {
        await StartAsync();
        var shards = app.Services.GetRequiredKeyedService<OpenShards>("counters");
        shards.Close(shards.Find(Core.Keys.KeyHash.Of("cart:ann"))!.Shard);

        (await (await http.GetAsync("/foreign/ann")).Content.ReadAsStringAsync())
            .ShouldContain("key 'ann' uses the store with the key 'cart:ann'");
    }

    [Theory]
    [InlineData("handler", "/large/a")]
    [InlineData("handler", "/through-a-call")]
    [InlineData("own handler", "/large/a")]
    [InlineData("developer page", "/through-a-call")]
    [InlineData("middleware", "/large/a")]
    [InlineData("MVC filter", "/large-in-mvc/a")]
    public async Task Status_WithTheApplicationsErrorHandling_Survives(string handling, string path)
    {
        await StartAsync(use: application => _ = handling switch
        {
            "handler" => application.UseExceptionHandler(),
            "own handler" => application.UseExceptionHandler(error => error.Run(context => Results.Problem().ExecuteAsync(context))),
            "developer page" => application.UseDeveloperExceptionPage(),
            "middleware" => application.Use(CatchAllAsync),
            _ => application,
        });

        (await http.GetAsync(path)).StatusCode.ShouldBe(HttpStatusCode.RequestEntityTooLarge);
        (await http.GetAsync("/broken/a")).StatusCode.ShouldBe(HttpStatusCode.InternalServerError);
    }

    private static async Task CatchAllAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context);
        }
        catch (Exception)
        {
            context.Response.Clear();
            context.Response.StatusCode = 500;
        }
    }

    private async Task StartAsync(bool rejects = false, Action<IApplicationBuilder>? use = null)
    {
        var builder = TestApplication.CreateBuilder();
        builder.Logging.AddProvider(log).AddFilter((category, _) => category == typeof(ShardStore).FullName);
        builder.Services.AddProblemDetails();
        builder.Services.AddControllers().AddApplicationPart(typeof(LargeValuesController).Assembly);
        builder.Services.AddShardHost<CounterHandler>("counters", options => options.Servers = [server.Address]);
        builder.Services.AddShardStore("counters", options => options.RejectForeignKeys = rejects);
        builder.Services.AddShardCalls("counters");
        builder.Services.AddShardCallHandler<string, int>((_, key, _) => new(app.Services.GetRequiredService<ShardStore>().Get<int>(key)));
        builder.Services.AddShardCallHandler<int, bool>(async (shard, size, token) =>
            await app.Services.GetRequiredService<ShardStore>().UpdateAsync<byte[]>(shard.Key!, _ => new byte[size], null, token) is []);
        app = builder.Build();
        use?.Invoke(app);
        app.MapControllers();
        app.MapGet("/foreign/{key}", (string key, ShardStore store) => store.SetAsync("cart:" + key, 1)).RequireShard("key");
        app.MapGet("/own/{key}", (string key, ShardStore store) =>
            store.Get<int>(new(key, "cart")) + store.ListOwned().Sum(store.Get<int>)).RequireShard("key");
        app.MapGet("/large/{key}", (string key, ShardStore store) => store.SetAsync(key, new byte[300_000])).RequireShard("key");
        app.MapGet("/through-a-call", (ShardCaller shards) => shards.CallAsync<int, bool>("a", 300_000));
        app.MapGet("/broken/{key}", string () => throw new InvalidOperationException()).RequireShard("key");
        await app.StartAsync();
        http.BaseAddress = new Uri(app.Urls.Single());
        await Eventually.Until(() => app.CountOwned() == Shards, "all shards");
        await app.Services.GetRequiredService<ShardStore>().SetAsync("cart:ann", 1);
    }
}

[ApiController, CatchAll]
public sealed class LargeValuesController : ControllerBase
{
    [HttpGet("/large-in-mvc/{key}"), RequireShard("key")]
    public Task Get(string key, [FromServices] ShardStore store) => store.SetAsync(key, new byte[300_000]);

    private sealed class CatchAllAttribute : ExceptionFilterAttribute
    {
        public override void OnException(ExceptionContext context) =>
            (context.Result, context.ExceptionHandled) = (new StatusCodeResult(500), true);
    }
}
