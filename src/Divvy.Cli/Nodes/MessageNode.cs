using System.Net;
using System.Net.Sockets;
using Divvy.Client.AspNetCore;
using Divvy.Client.Hosting;
using Divvy.Commands.Logging;
using Divvy.Commands.Output;
using Divvy.Node;
using Divvy.Rpc.Listening;
using Divvy.Server;
using Divvy.Store.Disk;
using Grpc.Reflection;
using Grpc.Reflection.V1Alpha;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Divvy.Cli.Nodes;

/// <summary>The service of <c>divvy node</c>: the owner of a key counts its messages and keeps the last.</summary>
internal static class MessageNode
{
    private const int MaxMessageBytes = 32 * 1024;

    public static async Task RunAsync(
        Uri url, Action<ShardNodeOptions> configure, LogLevel level, CancellationToken cancellationToken)
    {
        try
        {
            var addresses = await Dns.GetHostAddressesAsync(url.IdnHost, cancellationToken);
            var builder = UnwatchedHost.CreateBuilder();
            LogSetup.Configure(builder.Logging, level);
            builder.WebHost.ListenDual(new IPEndPoint(addresses.OrderBy(one => one.AddressFamily).First(), url.Port));
            builder.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.MaxRequestBodySize = MaxMessageBytes);
            builder.Services.AddGrpc(grpc => grpc.MaxReceiveMessageSize = MaxMessageBytes);
            builder.Services.AddSingleton<Inboxes>();
            builder.Services.AddSingleton<IHostLifetime, NoSignals>();
            builder.AddShardNode("default", configure + (node => node.HasQuietStart = false));
            builder.Services.AddHealthChecks().AddShardHost(failureStatus: HealthStatus.Unhealthy);
            // A probe fails during every start and stop, and each failure would be logged as an error.
            builder.Logging.AddFilter(typeof(HealthCheckService).Namespace, LogLevel.Critical);
            await using var application = builder.Build();
            Map(application);
            using var stopping = cancellationToken.Register(application.Lifetime.StopApplication);
            await application.RunAsync();
        }
        catch (Exception failure) when (failure is SocketException or (IOException and not DiskException))
        {
            throw new CommandException(
                ExitCode.Conflict,
                $"cannot listen on {url.Authority}: {failure.Message} (see --node-address or NODE_ADDRESS)",
                failure);
        }
    }

    private static void Map(WebApplication application)
    {
        var node = application.Services.GetRequiredService<ShardNode>();
        var inboxes = application.Services.GetRequiredService<Inboxes>();
        application.Map(ShardNode.GreetingPath, node.AnswerGreetingAsync);
        application.MapHealthChecks("/ready");
        application.MapGet("/messages/{key}", (string key, Shard shard) => inboxes.Read(key, shard))
            .RequireShard("key");
        application.MapPost("/messages/{key}", async (string key, Shard shard, HttpRequest request) =>
        {
            using var reader = new StreamReader(request.Body);
            var text = await reader.ReadToEndAsync(request.HttpContext.RequestAborted);
            return await inboxes.AddAsync(key, shard, text);
        }).RequireShard("key");
        // gRPC has its own limit, which it reports by name. Kestrel's would reach the caller as an unknown error.
        application.MapGrpcService<MessageService>().WithMetadata(new DisableRequestSizeLimitAttribute());
        // With reflection, tools such as grpcurl need no copy of messages.proto.
        application.MapGrpcService(ServerReflection.BindService(new ReflectionServiceImpl(Messages.Descriptor)));
    }
}
