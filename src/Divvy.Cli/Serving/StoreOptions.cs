using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Server;
using Divvy.Server.Addresses;
using Divvy.Store;
using Divvy.Store.Peers;

namespace Divvy.Cli.Serving;

/// <summary>The options of <c>divvy server</c> that are about its embedded store. Names are etcd's where etcd's option
/// means the same.</summary>
internal sealed class StoreOptions
{
    /// <summary>gofail's variables: where failpoints are set over HTTP, and which are set from the start.</summary>
    public const string FailpointsVariable = "GOFAIL_HTTP";

    public const string PresetsVariable = "GOFAIL_FAILPOINTS";

    private const string Extensive = "extensive";

    private static readonly EmbeddedStoreOptions standard = new();

    private readonly Option<string?> folder = TypedOption.Text(
        "--data-dir", "DIR", "The data directory of the embedded store. Default: in memory.");
    private readonly Option<string> name = TypedOption.Text(
        "--name", standard.Name, "NAME", "This member's name in its cluster.");
    private readonly Option<PeerList?> peers = TypedOption.Of<PeerList>(
        "--peers", "NAME=URL,...", "All members of a new cluster, including this one.", PeerList.TryParse);
    private readonly Option<IReadOnlyList<PeerUrl>?> join = Urls(
        "--join", "Peer URLs of members of a running cluster that this one was added to ('divvy store members add').");
    private readonly Option<IReadOnlyList<PeerUrl>?> peerUrl = Urls(
        "--peer-url", "Where the other members reach this one, if --peers is not set.");
    private readonly Option<IReadOnlyList<PeerUrl>?> peerListen = Urls(
        "--peer-listen", "The address to listen on for other members, if it differs from the peer URL.");
    private readonly Option<string> token = TypedOption.Text(
        "--cluster-token", standard.ClusterToken, "TEXT",
        "Distinguishes a new cluster from another one with the same addresses.");
    private readonly Option<string?> clientUrl = TypedOption.Text(
        "--client-url", "URL[,URL]", "The URLs advertised to clients, if they differ from --listen.");
    private readonly Option<Duration> heartbeat = TypedOption.Duration(
        "--heartbeat-interval", new Duration(standard.HeartbeatInterval), "How often the leader sends a heartbeat.");
    private readonly Option<Duration> election = TypedOption.Duration(
        "--election-timeout",
        new Duration(standard.ElectionTimeout),
        "How long a member waits for the leader before it starts an election; at least three heartbeats.");
    private readonly Option<long> quota = TypedOption.Bytes(
        "--quota-bytes", standard.QuotaBytes, "Puts are rejected above this size.");
    private readonly Option<long> snapshot = TypedOption.Bytes(
        "--snapshot-bytes", standard.SnapshotBytes, "The log size at which a snapshot replaces the log.");
    private readonly Option<string?> metrics = TypedOption.Text(
        "--metrics", $"basic|{Extensive}", "extensive: also report the latency of each method.")
        .AcceptOnlyFromAmong("basic", Extensive);
    private readonly Option<IReadOnlyList<ListenAddress>?> metricsListen =
        TypedOption.Of<IReadOnlyList<ListenAddress>>(
            "--metrics-listen", "ADDR[,ADDR]", "Ports with only /metrics and the store's health, without TLS.",
            ListenAddress.TryParseAll);
    private readonly Option<string?> peerSecret = TypedOption.Text(
        "--peer-secret-file", "FILE", "A secret that all members share, instead of certificates.");
    private readonly Option<string?> peerCert = TypedOption.Text(
        "--peer-cert", "FILE", "This member's certificate (PEM).");
    private readonly Option<string?> peerKey = TypedOption.Text("--peer-key", "FILE", "Its private key (PEM).");
    private readonly Option<string?> peerAuthority = TypedOption.Text(
        "--peer-ca", "FILE", "The CA that issues the members' certificates (PEM).");
    private readonly Option<ListenAddress?> failpoints = TypedOption.Of<ListenAddress?>(
        "--failpoints",
        "ADDR",
        $"For tests: where failpoints are set over HTTP, on loopback; or the variable {FailpointsVariable}.",
        static (string text, out ListenAddress? address, out string error) =>
        {
            var isRead = ListenAddress.TryParse(text, out var read, out error);
            address = read;
            return isRead;
        });

    public StoreOptions() => failpoints.Require(
        given => given is not { } address || IPAddress.IsLoopback(address.Address),
        "--failpoints listens on loopback only: any caller can stop the process.");

    public IReadOnlyList<Option> All =>
    [
        folder, name, peers, join, peerUrl, peerListen, token, clientUrl, heartbeat, election, quota, snapshot, metrics,
        metricsListen, peerSecret, peerCert, peerKey, peerAuthority, failpoints,
    ];

    /// <summary>Everything that contradicts itself, one sentence each.</summary>
    public IEnumerable<string> Complaints(CommandResult result)
    {
        var folderIsGiven = Given(result, folder);
        foreach (var option in new Option[] { peers, join, peerUrl, peerListen })
        {
            if (!folderIsGiven && Given(result, option))
                yield return $"{option.Name} needs --data-dir: a member that forgets its votes may elect two leaders.";
        }

        if (Given(result, peers) && Given(result, join))
            yield return "--peers creates a new cluster and --join joins a running one: choose one.";
        if (Given(result, peers) && Given(result, peerUrl))
            yield return "--peers already specifies where the others reach this member; --peer-url goes with --join.";
        if (Given(result, join) && !Given(result, peerUrl))
            yield return "--join needs --peer-url: the URL that this member was added with.";
        var own = ValueOf(result, name, standard.Name);
        if (ValueOf(result, peers, null) is { } list && !list.Members.Any(one => one.Name == own))
            yield return $"--peers {list} does not name '{own}': identify this member with --name.";
        if (Given(result, peerListen) && !Given(result, peers) && !Given(result, peerUrl))
            yield return "--peer-listen needs --peer-url: the others have to be told where this member is.";
        var beat = ValueOf(result, heartbeat, new Duration(standard.HeartbeatInterval)).Value;
        if (ValueOf(result, election, new Duration(standard.ElectionTimeout)).Value < 3 * beat)
            yield return "--election-timeout must be at least three times --heartbeat-interval.";
        if (new[] { peerCert, peerKey, peerAuthority }.Count(option => Given(result, option)) is 1 or 2)
            yield return "--peer-cert, --peer-key and --peer-ca go together: one of them is missing.";
    }

    public static bool Given(SymbolResult result, Option option) => result.GetResult(option) is { Implicit: false };

    /// <param name="parsed">What was typed.</param>
    /// <param name="variable">Reads an environment variable.</param>
    /// <exception cref="CommandException">A variable cannot be read.</exception>
    public ServerStoreOptions Read(ParseResult parsed, Func<string, string?> variable) => new()
    {
        DataDirectory = parsed.GetValue(folder),
        Name = parsed.GetRequiredValue(name),
        Peers = parsed.GetValue(peers),
        Join = parsed.GetValue(join),
        PeerUrls = parsed.GetValue(peerUrl),
        PeerListen = parsed.GetValue(peerListen),
        ClusterToken = parsed.GetRequiredValue(token),
        ClientUrl = parsed.GetValue(clientUrl),
        HeartbeatInterval = parsed.GetValue(heartbeat).Value,
        ElectionTimeout = parsed.GetValue(election).Value,
        QuotaBytes = parsed.GetValue(quota),
        SnapshotBytes = parsed.GetValue(snapshot),
        HasExtensiveMetrics = parsed.GetValue(metrics) == Extensive,
        MetricsListen = parsed.GetValue(metricsListen) ?? [],
        Failpoints = parsed.GetValue(failpoints) ?? FailpointsFrom(variable),
        FailpointPresets = variable(PresetsVariable),
        PeerSecretFile = parsed.GetValue(peerSecret),
        PeerTls = parsed.GetValue(peerCert) is { } certificate
            ? new PeerTlsOptions
            {
                CertificatePath = certificate,
                KeyPath = parsed.GetValue(peerKey)!,
                TrustedAuthorityPath = parsed.GetValue(peerAuthority)!,
            }
            : null,
    };

    /// <summary>Where it was not given, or cannot be read, which the option itself complains about, the standard
    /// value.</summary>
    private static T ValueOf<T>(CommandResult result, Option<T> option, T standard)
    {
        if (result.GetResult(option) is not { Implicit: false } given)
            return standard;
        try
        {
            return given.GetValueOrDefault<T>() ?? standard;
        }
        catch (InvalidOperationException)
        {
            return standard;
        }
    }

    private static ListenAddress? FailpointsFrom(Func<string, string?> variable)
    {
        if (variable(FailpointsVariable) is not { Length: > 0 } text)
            return null;
        if (!ListenAddress.TryParse(text, out var address, out var error))
            throw new CommandException(ExitCode.Usage, $"{FailpointsVariable}: {error}");
        return IPAddress.IsLoopback(address.Address)
            ? address
            : throw new CommandException(
                ExitCode.Usage, $"{FailpointsVariable} '{text}': failpoints listen on loopback only.");
    }

    private static Option<IReadOnlyList<PeerUrl>?> Urls(string name, string description) =>
        TypedOption.Of<IReadOnlyList<PeerUrl>?>(name, "URL[,URL]", description, PeerUrl.TryParseAll);
}
