using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;
using System.Text;
using Divvy.Cli.Serving;
using Divvy.Client.Http;
using Divvy.Commands.Admin;
using Divvy.Commands.Logging;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Gateway;
using Divvy.Rpc.Listening;
using Divvy.Server;
using Divvy.Server.Addresses;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace Divvy.Cli.Gateways;

/// <summary><c>divvy gateway</c>.</summary>
internal sealed partial class GatewayCommand
{
    /// <summary>Continues on the thread that hears of a socket's data. Spares a quarter of the processor time; nothing
    /// in a gateway blocks.</summary>
    private const string InlineSockets = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";

    private readonly Option<ServerList?> servers = ServerListOption.Create();
    private readonly Option<string> space = NamespaceOption.Create();
    private readonly Option<ListenAddress> listen = TypedOption.Listen(
        "--listen", ListenAddress.Loopback(8000), "The address to accept requests on, over HTTP/1.1 and HTTP/2.");
    private readonly Option<ListenAddress> http = TypedOption.Listen(
        "--http",
        ListenAddress.Loopback(8001),
        "The address of /api/v1/gateway, /health, /ready and /metrics, for operators.");
    private readonly Option<KeyPlace?> key = TypedOption.Of<KeyPlace>(
        "--key", "PLACE", "Where to find the key of a request: /players/{player}, header:NAME or query:NAME.",
        KeyPlace.TryParse);
    private readonly GatewayFlags flags = new();
    private readonly TlsFlags listenTls = new("listen", "--listen-client-ca", "--listen");
    private readonly CredentialOptions credentials = new("--cert-key");
    private readonly AccessFlags access = new();
    private readonly TlsFlags httpTls = TlsFlags.OfHttp("--http");
    private readonly Option<LogLevel> logLevel = LogLevelOption.Create();
    private readonly Option<bool> supervised = SupervisedOption.Create();

    private GatewayCommand()
    {
    }

    public static Command Create(CommandConsole console)
    {
        var gateway = new GatewayCommand();
        gateway.key.Required = true;
        var command = new Command("gateway", "Forward HTTP requests to the owners of their keys, and cool hot keys.")
        {
            gateway.key, gateway.space, gateway.servers, gateway.listen, gateway.listenTls.All, gateway.http,
            gateway.flags.All,
            gateway.credentials.All, gateway.access.All, gateway.httpTls.All, gateway.logLevel, gateway.supervised,
        };
        command.SetAction((parsed, cancellationToken) => gateway.RunAsync(parsed, console, cancellationToken));
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, CommandConsole console, CancellationToken cancellationToken)
    {
        // Read when the first socket is used.
        if (Environment.GetEnvironmentVariable(InlineSockets) is null)
            Environment.SetEnvironmentVariable(InlineSockets, "1");
        using var stop = new StopSignal(parsed.GetValue(supervised), cancellationToken);
        using var telemetry = TelemetryExport.Start();
        var name = parsed.GetRequiredValue(space);
        var builder = Builder(parsed.GetValue(logLevel));
        using var loggers = LogSetup.Create(parsed.GetValue(logLevel));
        var logger = loggers.CreateLogger<GatewayCommand>().Escaped();
        ListenToCallers(builder, parsed, logger);
        var asked = ServerListOption.Read(parsed.GetValue(servers), console);
        var shown = credentials.Read(parsed, console, asked);
        WarnOfUnusedFlags(parsed, asked, logger);
        builder.Services.AddShardGateway(
            name,
            options => flags.Read(parsed, options),
            router => (router.Servers, router.Credentials) = ([.. asked], shown));
        await using var callers = builder.Build();
        var place = parsed.GetRequiredValue(key)!;
        callers.MapShardGateway(place.Pattern, place.Key);
        var path = place.Pattern.Replace($"/{KeyPlace.Rest}", "", StringComparison.Ordinal);
        callers.MapFallback(() => Results.Problem(
            $"This gateway serves only paths under {path}.", statusCode: StatusCodes.Status404NotFound));
        var tls = httpTls.Read(parsed)?.Load(logger).Certificates;
        var view = Builder(parsed.GetValue(logLevel));
        var address = parsed.GetValue(http);
        view.WebHost.ConfigureKestrel(
            options => options.Listen(address.Address, address.Port, port => port.UseTls(tls)));
        await using var operators = OperatorPort.Build(view, callers.Services, access.Read(parsed, console.Variable));
        try
        {
            await operators.StartAsync(stop.Token);
            await callers.StartAsync(stop.Token);
        }
        catch (IOException failure)
        {
            throw new CommandException(
                ExitCode.Conflict, $"{failure.Message.TrimEnd('.')} (see --listen, --http)", failure);
        }
        await console.Output.WriteLineAsync(
            $"gateway of {name} at {callers.Urls.First()}, its view at {operators.Urls.First()}/api/v1/gateway",
            CancellationToken.None);
        await stop.WaitAsync();
        await callers.StopAsync(CancellationToken.None);
        await operators.StopAsync(CancellationToken.None);
        return (int)ExitCode.Ok;
    }

    private void ListenToCallers(WebApplicationBuilder builder, ParseResult parsed, ILogger logger)
    {
        var address = parsed.GetValue(listen);
        var port = new RpcListenOptions { Certificates = listenTls.Read(parsed)?.Load(logger).Certificates };
        builder.WebHost.ListenDual(new IPEndPoint(address.Address, address.Port), port);
        builder.WebHost.ConfigureKestrel(options =>
        {
            // ListenDual's own selector is for clients of etcd, and slows down the parsing of every header.
            options.RequestHeaderEncodingSelector = new KestrelServerOptions().RequestHeaderEncodingSelector;
            flags.Read(parsed, options.Limits);
        });
    }

    private static WebApplicationBuilder Builder(LogLevel level)
    {
        var builder = UnwatchedHost.CreateBuilder();
        LogSetup.Configure(builder.Logging, level);
        // It says each request twice.
        builder.Logging.AddFilter("Yarp", level > LogLevel.Warning ? level : LogLevel.Warning);
        builder.WebHost.UseSockets(static options =>
        {
            options.UnsafePreferInlineScheduling = true;
            // Spares a system call for each request, and costs idle connections 4 KiB each.
            options.WaitForDataBeforeAllocatingBuffer = false;
        });
        builder.WebHost.ConfigureKestrel(options =>
        {
            options.AddServerHeader = false;
            // Owners' headers are decoded as UTF-8, and Kestrel would otherwise reject all but ASCII. That is faster,
            // so it stays for the headers of every response.
            options.ResponseHeaderEncodingSelector = static name =>
                name is "Content-Type" or "Date" or "Server" or "Age" or "Cache-Status" or ShardHeaders.Shard
                    or ShardHeaders.Generation or ShardHeaders.Instance
                    ? null
                    : Encoding.UTF8;
        });
        return builder;
    }

    /// <summary>Warns of flags that the gateway shares with other commands, and that have no effect here.</summary>
    private void WarnOfUnusedFlags(ParseResult parsed, IReadOnlyList<Uri> servers, ILogger logger)
    {
        if (parsed.GetResult("--strict-roles") is OptionResult { Implicit: false })
            LogUnusedFlag(logger, "--strict-roles", "the port --http serves no calls. Set it on the servers");
        if (servers.Any(server => server.Scheme == Uri.UriSchemeHttps))
            return;
        foreach (var flag in credentials.All.Where(flag => flag.Name is "--cacert" or "--cert"))
        {
            if (parsed.GetResult(flag) is { Implicit: false })
                LogUnusedFlag(logger, flag.Name, "it applies to the servers, and no address in --server has https://");
        }
    }

    [LoggerMessage(LogLevel.Warning, "{Flag} has no effect: {Reason}")]
    private static partial void LogUnusedFlag(ILogger logger, string flag, string reason);
}
