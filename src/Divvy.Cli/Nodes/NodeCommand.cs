using System.CommandLine;
using Divvy.Cli.Serving;
using Divvy.Commands.Logging;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Node;
using Divvy.Server;
using Microsoft.Extensions.Logging;

namespace Divvy.Cli.Nodes;

/// <summary><c>divvy node</c>. A flag goes before the environment variable of the same meaning.</summary>
internal sealed class NodeCommand(CommandConsole console)
{
    private static readonly ShardNodeOptions defaults = new();

    private static readonly Dictionary<string, string> settings = new(StringComparer.Ordinal)
    {
        [nameof(defaults.Name)] = "--raft-id or RAFT_ID",
        [nameof(defaults.Address)] = "--raft-address or RAFT_ADDRESS",
        [nameof(defaults.Zone)] = "--zone or DIVVY_ZONE",
        [nameof(defaults.DataDirectory)] = "--raft-dir or RAFT_DIR",
        [nameof(defaults.Peers)] = "PEER_ADDRESSES, JOIN_ADDRESS or their flags",
        [nameof(defaults.BootstrapExpect)] = "--bootstrap-expect",
        [nameof(defaults.Admin)] = "--admin",
        [nameof(ShardServerOptions.Http)] = "--admin",
        [nameof(defaults.Access)] = "--users, --anonymous",
        [nameof(defaults.Tls)] = "--peer-ca",
        [nameof(defaults.Secret)] = "--node-secret-file, NODE_SECRET_FILE or NODE_SECRET",
        [nameof(defaults.SessionTtl)] = "--session-ttl",
        [nameof(defaults.DeadAfter)] = "--dead-after",
    };

    private readonly Option<string?> address = Variable(
        "--node-address", "HOST:PORT", "The address for messages over HTTP and gRPC. Default: localhost:11000.");

    private readonly Option<string?> raft = Variable(
        "--raft-address", "HOST:PORT", "Where the other nodes reach its store. Default: 1000 ports higher.");

    private readonly Option<string?> id = Variable("--raft-id", "NAME", "The unique name of the node.");
    private readonly Option<string?> folder = Variable("--raft-dir", "DIR", "The data directory.");
    private readonly Option<string?> join = Variable("--join-address", "HOST:PORT", "A node of the cluster to join.");

    private readonly Option<string?> peers = Variable(
        "--peer-addresses", "PEERS", "All nodes: HOST:PORT,..., file:PATH, dns:NAME, srv:NAME or kubernetes:SELECTOR.");

    private readonly Option<string?> zone = TypedOption.Text(
        "--zone", "NAME", "The failure domain of this node. Or DIVVY_ZONE.");

    // There is no flag for the secret itself: other users of a machine can read command lines.
    private readonly Option<string?> secretFile = Variable(
        "--node-secret-file", "FILE", "The file with the nodes' shared secret; NODE_SECRET holds the secret itself.");

    private readonly Option<int?> expect = TypedOption.OptionalNumber(
        "--bootstrap-expect", 1, 256, "The nodes needed to bootstrap the cluster. Default: a majority of the peers.");

    private readonly Option<int> maxMembers = TypedOption.Number(
        "--max-members", defaults.MaxMembers, 5, 15, "How many nodes hold the store; further nodes run without it.");

    private readonly Option<bool> memberless = TypedOption.Flag(
        "--memberless", "Never hold the store: write no files, and only join an existing cluster.");

    private readonly Option<string?> admin = TypedOption.Text(
        "--admin", "ADDRESS", "Serve the admin API, /metrics and etcd's API here; a port alone is on loopback.");

    private readonly Option<int> shards = TypedOption.Number(
        "--shards", defaults.Shards, 1, 500, "The number of shards; it can grow.");

    private readonly Option<Duration> ttl = TypedOption.Duration(
        "--session-ttl", new(defaults.SessionTtl), "How long a node may be silent before its shards go to others.");

    private readonly Option<Duration> dead = TypedOption.Duration(
        "--dead-after", new(defaults.DeadAfter), "How long a node may be silent before it is removed.");

    private readonly Option<bool> leave = TypedOption.Flag("--leave-on-stop", "Leave the cluster permanently on stop.");
    private readonly AccessFlags access = new();
    private readonly TlsFlags adminTls = TlsFlags.OfHttp("--admin");
    private readonly TlsFlags peerTls = new("peer", "--peer-ca", "--raft-address");
    private readonly Option<LogLevel> logLevel = LogLevelOption.Create();
    private readonly Option<bool> supervised = SupervisedOption.Create();

    public static Command Create(CommandConsole console) => new NodeCommand(console).Build();

    private static Option<string?> Variable(string name, string helpName, string description) =>
        TypedOption.Text(name, helpName, $"{description} Or {VariableOf(name)}.");

    private static string VariableOf(string flag) => flag[2..].Replace('-', '_').ToUpperInvariant();

    private Command Build()
    {
        var command = CommandSymbols.Create(
            "node",
            "Run a node: store, server and a small sharded service of messages in one process.",
            [address, raft, id, folder, join, peers, expect, admin, shards, ttl, dead, leave, logLevel, supervised]);
        command.Add([zone, maxMembers, memberless, secretFile, .. access.All, .. adminTls.All, .. peerTls.All]);
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        if (Read(parsed, join) is not null && Read(parsed, peers) is not null)
            throw new CommandException(ExitCode.Usage, "JOIN_ADDRESS and PEER_ADDRESSES exclude each other: set one.");
        var url = UrlOf(Read(parsed, address) ?? "localhost:11000");
        using var stop = new StopSignal(parsed.GetValue(supervised), cancellationToken);
        using var telemetry = TelemetryExport.Start();
        try
        {
            var level = parsed.GetValue(logLevel);
            await MessageNode.RunAsync(url, node => Configure(node, url, parsed), level, stop.Token);
            return (int)ExitCode.Ok;
        }
        catch (ShardServerException failure)
        {
            throw ServerFailures.ToCommand(failure, settings);
        }
    }

    private static Uri UrlOf(string text)
    {
        var whole = text.TrimStart(':').All(char.IsAsciiDigit) ? $"localhost:{text.TrimStart(':')}" : text;
        return Server.Addresses.ServerList.TryParse(whole, out var list, out _)
            && list!.Servers is [{ Scheme: "http", Port: > 0, AbsolutePath: "/" } url]
            && url.Host is not ("0.0.0.0" or "[::]")
                ? url
                : throw new CommandException(
                    ExitCode.Usage,
                    $"'{text}' is not a reachable node address: use HOST:PORT (see --node-address or NODE_ADDRESS)");
    }

    private void Configure(ShardNodeOptions node, Uri url, ParseResult parsed)
    {
        node.Name = Read(parsed, id);
        node.Address = Read(parsed, raft) ?? $"{url.Host}:{url.Port + 1000}";
        node.Zone = parsed.GetValue(zone) ?? console.Variable("DIVVY_ZONE") ?? node.Zone;
        node.DataDirectory = Read(parsed, folder);
        node.Peers = Read(parsed, peers) ?? Read(parsed, join);
        node.BootstrapExpect = parsed.GetValue(expect) ?? 0;
        node.MaxMembers = parsed.GetValue(maxMembers);
        node.Memberless = parsed.GetValue(memberless);
        node.Admin = parsed.GetValue(admin);
        node.Access = access.Read(parsed, console.Variable, node.Access);
        node.AdminTls = adminTls.Read(parsed) ?? node.AdminTls;
        node.Tls = peerTls.Read(parsed) ?? node.Tls;
        node.Secret = console.Variable("NODE_SECRET") ?? node.Secret;
        node.SecretFile = Read(parsed, secretFile) ?? node.SecretFile;
        node.Shards = parsed.GetValue(shards);
        node.SessionTtl = parsed.GetValue(ttl).Value;
        node.DeadAfter = parsed.GetValue(dead).Value;
        node.LeaveOnStop = parsed.GetValue(leave);
    }

    private string? Read(ParseResult parsed, Option<string?> option) =>
        (parsed.GetValue(option) ?? console.Variable(VariableOf(option.Name)))?.Trim() is { Length: > 0 } text
            ? text
            : null;
}
