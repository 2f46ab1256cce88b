using System.Collections.Concurrent;
using Divvy.Client.AspNetCore;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Divvy.Gateway.Tests.Cluster;

/// <summary>One instance whose responses each test writes for a key of its own, behind a gateway that caches all keys
/// and one that caches none.</summary>
public sealed class ScriptedCluster : IAsyncLifetime
{
    private readonly ConcurrentDictionary<string, Script> scripts = new();
    private HttpClient uncached = null!;

    internal ValueCluster Cluster { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Cluster = await ValueCluster.StartAsync(
            instances: 1,
            options => (options.Cache, options.CacheTtl) = (CacheMode.On, TimeSpan.FromMinutes(5)),
            endpoints: app => app
                .Map("/tenant/{**rest}", context => scripts[context.Request.Headers["X-Tenant"]!].RunAsync(context))
                .RequireShard(ShardKey.Header("X-Tenant")));
        uncached = await Cluster.AddGatewayAsync(options => options.Cache = CacheMode.Off);
        // Responses are stored once the gateway has a lease.
        var first = Add(_ => Task.CompletedTask);
        await Eventually.Until(async () => (await first.GetAsync())["Cache-Status"] == "Divvy; hit", "a cached response");
    }

    public async Task DisposeAsync() => await Cluster.DisposeAsync();

    internal Script Add(RequestDelegate handler, GatewayPath path = GatewayPath.Cache)
    {
        var script = new Script(
            Guid.NewGuid().ToString("n"), handler, (path == GatewayPath.Cache ? Cluster.Http : uncached).BaseAddress!,
            // The direct path leaves requests for trailers to YARP.
            path == GatewayPath.Yarp ? "TE: trailers" : "");
        return scripts[script.Key] = script;
    }

    /// <summary>Responds with a status and headers, written as <c>200|Name: value</c>.</summary>
    internal Script Add(string response, GatewayPath path = GatewayPath.Cache) =>
        Add(context => Script.RespondAsync(context, response), path);
}
