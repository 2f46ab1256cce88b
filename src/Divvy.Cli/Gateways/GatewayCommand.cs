using System.CommandLine;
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
using Divvy.Rpc.Tls;
using Divvy.Server;
using Divvy.Server.Addresses;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Divvy.Cli.Gateways;

/// <summary><c>divvy gateway</c>.</summary>
internal sealed class GatewayCommand
{
    /// <summary>Continues on the thread that hears of a socket's data. Spares a quarter of the processor time; nothing
    /// in a gateway blocks.</summary>
    private const string InlineSockets = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";

    private readonly Option<ServerList?> servers = ServerListOption.Create();
    private readonly Option<string> space = NamespaceOption.Create();
    private readonly Option<ListenAddress> listen = TypedOption.Listen(
        "--listen", ListenAddress.Loopback(8000), "The address to accept requests on.");
    private readonly Option<ListenAddress> http = TypedOption.Listen(
        "--http",
        ListenAddress.Loopback(8001),
        "The address of /api/v1/gateway, /health, /ready and /metrics, for operators.");
    private readonly Option<KeyPlace?> key = TypedOption.Of<KeyPlace>(
        "--key", "PLACE", "Where to find the key of a request: /players/{player}, header:NAME or query:NAME.",
        KeyPlace.TryParse);
    private readonly Option<CacheMode> cache = TypedOption.Value(
        "--cache", CacheMode.Auto, "auto|on|off", "Which reads are cached: auto (hot keys), on (all) or off (none).");
    private readonly Option<Duration> cacheTtl = TypedOption.Duration(
        "--cache-ttl", Duration.Seconds(1), "How long a response is cached, unless its headers specify otherwise.");
    private readonly Option<int> cacheEntries = TypedOption.Number(
        "--cache-entries", 10_000, 1, 10_000_000, "The maximum number of cached responses.");
    private readonly Option<long> cacheBytes = TypedOption.Bytes(
        "--cache-bytes", 64L << 20, "The maximum size of the cache.");
    private readonly Option<Duration> deadline = TypedOption.Duration(
        "--deadline", Duration.Seconds(10), "How long a request may take until its response starts.");
    private readonly Option<int?> keyLimit = TypedOption.OptionalNumber(
        "--key-limit", 1, int.MaxValue, "The maximum requests per second for one hot key that reach its owner.");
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
            gateway.key, gateway.space, gateway.servers, gateway.listen, gateway.http, gateway.cache, gateway.cacheTtl,
            gateway.cacheEntries, gateway.cacheBytes, gateway.deadline, gateway.keyLimit,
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
        var builder = Builder(parsed.GetValue(listen), parsed.GetValue(logLevel));
        var asked = ServerListOption.Read(parsed.GetValue(servers), console);
        var shown = credentials.Read(parsed, console, asked);
        builder.Services.AddShardGateway(
            name,
            options => Read(parsed, options),
            router => (router.Servers, router.Credentials) = ([.. asked], shown));
        await using var callers = builder.Build();
        var place = parsed.GetRequiredValue(key)!;
        callers.MapShardGateway(place.Pattern, place.Key);
        var path = place.Pattern.Replace($"/{KeyPlace.Rest}", "", StringComparison.Ordinal);
        callers.MapFallback(() => Results.Problem(
            $"This gateway serves only paths under {path}.", statusCode: StatusCodes.Status404NotFound));
        var tls = httpTls.Read(parsed)?.Load(callers.Logger.Escaped()).Certificates;
        await using var operators = OperatorPort.Build(
            Builder(parsed.GetValue(http), parsed.GetValue(logLevel), tls),
            callers.Services,
            access.Read(parsed, console.Variable));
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
            $"gateway of {name} at {callers.Urls.First()}, its view at {operators.Urls.First()}/api/v1/gateway");
        await stop.WaitAsync();
        await callers.StopAsync(CancellationToken.None);
        await operators.StopAsync(CancellationToken.None);
        return (int)ExitCode.Ok;
    }

    private static WebApplicationBuilder Builder(
        ListenAddress address, LogLevel level, ReloadedFiles<TlsMaterial>? tls = null)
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
            options.Listen(address.Address, address.Port, port => port.UseTls(tls));
        });
        return builder;
    }

    private void Read(ParseResult parsed, ShardGatewayOptions options)
    {
        options.Cache = parsed.GetValue(cache);
        options.CacheTtl = parsed.GetValue(cacheTtl).Value;
        options.CacheEntries = parsed.GetValue(cacheEntries);
        options.CacheBytes = parsed.GetValue(cacheBytes);
        options.KeyLimit = parsed.GetValue(keyLimit);
        options.Deadline = parsed.GetValue(deadline).Value;
    }
}
