using System.Net;
using Divvy.Client.AspNetCore;
using Divvy.Client.Hosting;
using Divvy.Client.Tests.EndToEnd;
using Divvy.Rpc.Listening;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.Tests.Endpoints;

/// <summary>One instance of a service whose endpoints require shards, wired as an application is. Its port speaks HTTP/1.1
/// and, for gRPC, HTTP/2.</summary>
internal static class ScoreApplication
{
    /// <summary>All instances know each other's antiforgery tokens, as in any service that runs more than once.</summary>
    private static readonly IDataProtectionProvider Secrets = new EphemeralDataProtectionProvider();

    /// <summary>What the stream of events waits for.</summary>
    public static TaskCompletionSource<string> Events { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="id">The instance.</param>
    /// <param name="server">A Divvy server.</param>
    /// <param name="listen">Where and how it listens; null: a port of loopback that speaks both.</param>
    /// <param name="configure">The host's options.</param>
    public static async Task<WebApplication> StartAsync(
        string id,
        Uri server,
        Action<KestrelServerOptions>? listen = null,
        Action<ShardHostOptions>? configure = null)
    {
        var builder = TestInstance.CreateBuilder<CounterHandler>("counters", id, server, configure);
        if (listen is null)
            builder.WebHost.ListenDual(new IPEndPoint(IPAddress.Loopback, 0));
        else
            builder.WebHost.ConfigureKestrel(listen);
        builder.Services.AddControllers().AddApplicationPart(typeof(ScoresController).Assembly);
        builder.Services.AddGrpc();
        builder.Services.AddSignalR();
        builder.Services.AddSingleton(Secrets);
        builder.Services.AddAntiforgery();
        builder.Services.AddRequestTimeouts();
        var app = builder.Build();
        app.Use((context, next) =>
        {
            context.Response.Headers.XFrameOptions = "DENY";
            return next(context);
        });
        app.UseForwardedHeaders(new ForwardedHeadersOptions { ForwardedHeaders = ForwardedHeaders.All });
        app.UseWebSockets();
        app.UseWhen(context => context.Request.Query.ContainsKey("read"), reading => reading.Use(async (context, next) =>
        {
            await context.Request.ReadFormAsync();
            await next(context);
        }));
        // Only the first instance has a timeout, so the owner's response cannot stand in for it.
        app.UseWhen(context => context.Request.Query.ContainsKey("timeout") && id != "i0", timed => timed.UseRequestTimeouts());
        app.UseAntiforgery();
        Map(app);
        await app.StartAsync();
        return app;
    }

    private static void Map(WebApplication app)
    {
        app.MapPost("/players/{player}/score", (string player, Shard shard, CounterHandler counters) =>
            counters.Increment(shard.Id, player)).RequireShard("player");
        app.MapGet("/tenants/whoami", (ShardContext shard, ShardHost host) => $"{shard.Shard} at {host.InstanceId}")
            .RequireShard(ShardKey.Header("X-Tenant"));
        app.MapGet("/players/{player}", (Shard shard, HttpRequest request) => $"{shard.Key} of {request.Host}")
            .RequireShard("player");
        app.MapGet("/players/{player}/caller", (HttpContext context) =>
            $"{context.Connection.RemoteIpAddress} by {context.Request.Scheme} to {context.Request.Host}")
            .RequireShard("player");
        app.MapGet("/tenants/key", (Shard shard) => shard.Key).RequireShard(ShardKey.Header("X-Tenant"));
        app.MapGet("/search", (Shard shard) => shard.Key).RequireShard(ShardKey.Query("tenant"));
        app.MapGet("/function", (Shard shard) => shard.Key)
            .RequireShard(context => context.Request.Headers.Authorization.ToString().Split(' ').Last());
        app.MapPost("/players/{player}/portrait", (IFormFile portrait, ShardHost host) =>
            $"{portrait.Length} at {host.InstanceId}").RequireShard("player");
        app.MapPost("/players/{player}/form", (HttpRequest request) =>
            $"{request.Form["näme"]} {string.Concat(request.Form.Files.Select(file => $"{file.FileName}:{file.Length}"))}").RequireShard("player");
        app.MapGet("/players/{player}/slow", (CancellationToken aborted) => Task.Delay(Timeout.Infinite, aborted))
            .RequireShard("player").WithRequestTimeout(TimeSpan.FromMilliseconds(100));
        app.MapPost("/players/{player}/failure", string () => throw new InvalidOperationException("no such game"))
            .RequireShard("player");
        app.MapGet("/token", (IAntiforgery forgery, HttpContext context) =>
            forgery.GetAndStoreTokens(context).RequestToken);
        app.MapGet("/players/{player}/events", async (HttpContext context, Shard shard) =>
        {
            await context.Response.Body.FlushAsync();
            await context.Response.WriteAsync(await Events.Task.WaitAsync(shard.Leaving));
        }).RequireShard("player");
        app.MapGet("/players/{player}/feed", (bool obeys, CancellationToken aborted) =>
            TypedResults.ServerSentEvents(FeedAsync(obeys ? aborted : null))).RequireShard("player");
        app.MapHub<ScoreHub>("/rooms/{room}").RequireShard("room");
        var files = app.MapGroup("/files/{file}").RequireShard("file");
        files.MapPut("/", CountAsync).WithMetadata(new Microsoft.AspNetCore.Mvc.DisableRequestSizeLimitAttribute());
        files.MapPut("/limited", CountAsync);
        files.MapGet("/echo", EchoAsync);
        files.MapMethods("/echo", ["CONNECT"], EchoAsync);
        app.MapControllers();
        app.MapGrpcService<ScoreService>();
        app.MapGet("/free", () => "free");
    }

    private static async IAsyncEnumerable<string> FeedAsync(CancellationToken? aborted)
    {
        yield return "hello";
        await Task.Delay(Timeout.InfiniteTimeSpan, aborted ?? default);
    }

    /// <summary>Answers how many bytes came, and their sum, so that a lost or doubled piece shows.</summary>
    private static async Task<string> CountAsync(HttpRequest request)
    {
        var (length, sum, buffer) = (0L, 0L, new byte[65_536]);
        while (await request.Body.ReadAsync(buffer) is > 0 and var count)
        {
            length += count;
            foreach (var one in buffer.AsSpan(0, count))
                sum += one;
        }
        return $"{length} {sum}";
    }

    private static async Task EchoAsync(HttpContext context, ShardHost host)
    {
        using var socket = await context.WebSockets.AcceptWebSocketAsync();
        var buffer = new byte[1_024];
        while (await socket.ReceiveAsync(buffer, default) is { MessageType: not System.Net.WebSockets.WebSocketMessageType.Close } got)
            await socket.SendAsync(buffer.AsMemory(0, got.Count), got.MessageType, got.EndOfMessage, default);
        await socket.CloseAsync(System.Net.WebSockets.WebSocketCloseStatus.NormalClosure, host.InstanceId.Value, default);
    }
}
