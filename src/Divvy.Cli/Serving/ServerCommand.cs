using System.CommandLine;
using System.CommandLine.Parsing;
using Divvy.Cli.Admin;
using Divvy.Commands.Logging;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Server;
using Divvy.Server.Addresses;
using Microsoft.Extensions.Logging;

namespace Divvy.Cli.Serving;

/// <summary><c>divvy server</c>.</summary>
internal sealed class ServerCommand
{
    public const int DefaultListenPort = 2379;
    public const int DefaultHttpPort = 8080;

    private readonly Option<ListenAddress> listen = TypedOption.Listen(
        "--listen",
        ListenAddress.Loopback(DefaultListenPort),
        "The address for instances, routers and, on the embedded store, etcd clients.");
    private readonly Option<ListenAddress> http = TypedOption.Listen(
        "--http", ListenAddress.Loopback(DefaultHttpPort), "The address of the admin API, /health, /ready, /metrics.");
    private readonly Option<IReadOnlyList<ListenAddress>?> alsoListen = TypedOption.Of<IReadOnlyList<ListenAddress>>(
        "--also-listen", "ADDR[,ADDR]", "More addresses that serve the same as --listen.", ListenAddress.TryParseAll);
    private readonly Option<bool> noHttp = TypedOption.Flag("--no-http", "Do not open the port of --http.");
    private readonly ExternalEtcdFlags etcd = new();
    private readonly Option<string?> name = new("--namespace", "-n")
    {
        Description = "Create this namespace if it is missing.",
        HelpName = "NAME",
    };
    private readonly StoreOptions store = new();
    private readonly ApiOptions api = new();
    private readonly GrpcOptions grpc = new();
    private readonly Option<string?> certificate = TypedOption.Text(
        "--cert", "FILE", "Serve --listen with TLS, using this certificate (PEM); needs --key.");
    private readonly Option<string?> key = TypedOption.Text("--key", "FILE", "Its private key (PEM).");
    private readonly Option<string?> authority = TypedOption.Text(
        "--client-ca", "FILE",
        "Require client certificates from this CA (PEM). The common name is the user name when the store has "
            + "authentication on.");
    private readonly Option<bool> namesUsers = new("--client-cert-auth")
    {
        Description = "If false, a certificate from --client-ca grants access but identifies no user.",
        DefaultValueFactory = _ => true,
    };
    private readonly TlsFlags httpTls = TlsFlags.OfHttp("--http");
    private readonly AccessFlags access = new();
    private readonly NamespaceOptions settings = new();
    private readonly Option<string> prefix = TypedOption.Text(
        "--prefix", "", "PREFIX", "The prefix of every key in the store, to share an etcd. Starts with '/'.");
    private readonly Option<Duration> sessionTtl = TypedOption.Duration(
        "--session-ttl", new Duration(Coordination.CoordinationOptions.DefaultSessionTtl),
        "The session TTL for namespaces that don't set their own.");
    private readonly Option<Duration> controllerTtl = TypedOption.Duration(
        "--controller-ttl", Duration.Seconds(5), "How long a namespace has no controller after its server fails.");
    private readonly Option<string?> id = TypedOption.Text(
        "--id", "ID", "The server ID. Default: the machine name and the port.");
    private readonly Option<string?> zone = TypedOption.Text(
        "--zone", "NAME", "The failure domain of this server. Or DIVVY_ZONE.");
    private readonly Option<LogLevel> logLevel = LogLevelOption.Create();
    private readonly Option<bool> supervised = SupervisedOption.Create();

    private ServerCommand()
    {
    }

    public static Command Create(CommandConsole console) => Create(console, RunAsync);

    /// <summary>The command, with what runs a server of some settings, at a log level, supervised or not.</summary>
    public static Command Create(
        CommandConsole console, Func<ShardServerOptions, LogLevel, bool, CancellationToken, Task<int>> run)
    {
        var server = new ServerCommand();
        var command = new Command(
            "server",
            "Run a server on the embedded store, or on etcd with --etcd. Also accepts etcd's flags and ETCD_*.")
        {
            server.listen, server.alsoListen, server.http, server.noHttp, server.certificate, server.key,
            server.authority, server.namesUsers, server.httpTls.All, server.access.All, server.etcd.All,
            server.store.All, server.api.All, server.grpc.All, server.name, server.settings.ForServer,
            server.sessionTtl, server.controllerTtl, server.prefix, server.id, server.zone, server.logLevel,
            server.supervised,
        };
        command.Validators.Add(server.CheckStore);
        command.Validators.Add(result =>
        {
            if (result.GetValue(server.name) is null
                && server.settings.ForServer.FirstOrDefault(option => result.GetResult(option) is { Implicit: false })
                    is { } orphan)
                result.AddError($"{orphan.Name} describes a namespace: name it with --namespace.");
        });
        command.SetAction((parsed, cancellationToken) => run(
            server.etcd.ReadInto(server.Read(parsed, console.Variable), parsed, console.Variable),
            parsed.GetValue(server.logLevel),
            parsed.GetValue(server.supervised),
            cancellationToken));
        return command;
    }

    private void CheckStore(CommandResult result)
    {
        if (StoreOptions.Given(result, etcd.Endpoints))
        {
            foreach (var option in store.All.Concat(api.All).Where(option => StoreOptions.Given(result, option)))
                result.AddError($"{option.Name} applies to the embedded store; with --etcd there is none.");
        }

        foreach (var complaint in store.Complaints(result))
            result.AddError(complaint);
        if (StoreOptions.Given(result, certificate) != StoreOptions.Given(result, key))
            result.AddError("--cert and --key go together: one of them is missing.");
        if (StoreOptions.Given(result, authority) && !StoreOptions.Given(result, certificate))
            result.AddError("--client-ca needs --cert and --key: without TLS clients present no certificates.");
        if (StoreOptions.Given(result, http) && result.GetValue(noHttp))
            result.AddError("--http and --no-http exclude each other: choose one.");
    }

    private ShardServerOptions Read(ParseResult parsed, Func<string, string?> variable) => new()
    {
        Listen = parsed.GetValue(listen),
        AlsoListen = parsed.GetValue(alsoListen) ?? [],
        Http = parsed.GetValue(http),
        HasHttp = !parsed.GetValue(noHttp),
        Connections = grpc.Read(parsed),
        Store = api.ReadInto(store.Read(parsed, variable), parsed),
        Tls = parsed.GetValue(certificate) is { } file
            ? new ServerTlsOptions
            {
                CertificatePath = file,
                KeyPath = parsed.GetValue(key)!,
                AuthorityPath = parsed.GetValue(authority),
                NamesUsers = parsed.GetValue(namesUsers),
            }
            : null,
        HttpTls = httpTls.Read(parsed),
        Access = access.Read(parsed, variable),
        Namespace = parsed.GetValue(name),
        NamespaceConfig = settings.Config(parsed),
        Prefix = parsed.GetValue(prefix) ?? "",
        HasEmptyPrefix = parsed.GetResult(prefix) is { Implicit: false } && parsed.GetValue(prefix) is "",
        SessionTtl = parsed.GetValue(sessionTtl).Value,
        ControllerTtl = parsed.GetValue(controllerTtl).Value,
        Id = parsed.GetValue(id),
        Zone = parsed.GetValue(zone) ?? variable("DIVVY_ZONE"),
    };

    private static async Task<int> RunAsync(
        ShardServerOptions options, LogLevel level, bool isSupervised, CancellationToken cancellationToken)
    {
        using var stop = new StopSignal(isSupervised, cancellationToken);
        using var telemetry = TelemetryExport.Start();
        using var loggers = LogSetup.Create(level);
        try
        {
            var server = await ShardServer.StartAsync(options, loggers, stop.Token);
            await server.RunAsync(loggers, stop.Token);
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            // It was told to stop, perhaps while it still waited for its store.
        }
        return (int)ExitCode.Ok;
    }
}
