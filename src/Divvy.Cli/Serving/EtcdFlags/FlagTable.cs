namespace Divvy.Cli.Serving.EtcdFlags;

/// <summary>Every flag of etcd 3.4 to 3.6.</summary>
internal static class FlagTable
{
    private const string NoBackend = "the store has no bbolt";
    private const string OneLog = "the log goes to the console, as text";
    private const string NoDiscovery = "name the members with --initial-cluster";
    private const string NoV2 = "there is no v2 API and no proxy for it";
    private const string OwnCertificates = "the server does not generate certificates: specify their files";
    private const string AuthorityOnly = "every certificate from the CA is accepted";
    private const string ByHand = "'divvy store hash' compares the members";
    private const string SystemTls = "the system's TLS settings choose them";
    private const string ByVariables = "set OTEL_EXPORTER_OTLP_ENDPOINT for traces";
    private const string Always = "it is always on";

    public static readonly IReadOnlyList<Flag> All =
    [
        Same("name"),
        Same("data-dir"),
        Same("heartbeat-interval", value => WithUnit(value, "ms")),
        Same("election-timeout", value => WithUnit(value, "ms")),
        Same("metrics"),
        Same("log-level"),
        Same("max-txn-ops"),
        Same("max-request-bytes"),
        Same("max-concurrent-streams", value => value == $"{uint.MaxValue}" ? null : value),
        Same("auth-token"),
        Same("auth-token-ttl", value => WithUnit(value, "s")),
        Same("auto-compaction-mode"),
        Same("auto-compaction-retention"),
        Same("grpc-keepalive-interval", ZeroWithUnit),
        Same("grpc-keepalive-timeout", ZeroWithUnit),
        Same("watch-progress-notify-interval", ZeroWithUnit),
        Same("initial-cluster-state"),
        Same("client-cert-auth") with { IsSwitch = true },
        new TakenFlag("experimental-watch-progress-notify-interval", "watch-progress-notify-interval", ZeroWithUnit),
        new TakenFlag("listen-client-urls", "listen"),
        new TakenFlag("listen-metrics-urls", "metrics-listen"),
        new TakenFlag("advertise-client-urls", "client-url"),
        new TakenFlag("listen-peer-urls", "peer-listen"),
        new TakenFlag("initial-advertise-peer-urls", "peer-url"),
        new TakenFlag("initial-cluster", "peers"),
        new TakenFlag("initial-cluster-token", "cluster-token"),
        new TakenFlag("quota-backend-bytes", "quota-bytes", Quota),
        new TakenFlag("cert-file", "cert"),
        new TakenFlag("key-file", "key"),
        new TakenFlag("trusted-ca-file", "client-ca"),
        new TakenFlag("peer-cert-file", "peer-cert"),
        new TakenFlag("peer-key-file", "peer-key"),
        new TakenFlag("peer-trusted-ca-file", "peer-ca"),
        .. Idle("one snapshot is kept, controlled by --snapshot-bytes", "snapshot-count", "max-snapshots", "max-wals"),
        .. Idle(NoBackend, "backend-batch-interval", "backend-batch-limit", "experimental-compaction-batch-limit"),
        .. Idle(NoBackend, "experimental-backend-bbolt-freelist-type"),
        .. Idle(OneLog, "logger", "log-output", "log-outputs", "log-package-levels"),
        .. Idle("slow requests show in the metrics", "experimental-warning-apply-duration"),
        .. Idle("clients may ping as often as they like", "grpc-keepalive-min-time"),
        .. Idle("passwords are hashed with PBKDF2", "bcrypt-cost"),
        .. Idle("requests from web pages of other origins are always rejected", "cors"),
        .. Idle(ByHand, "experimental-corrupt-check-time"),
        .. Idle(NoDiscovery, "discovery-fallback", "discovery-proxy", "discovery-srv-name"),
        .. Idle(NoV2, "proxy-failure-wait", "proxy-refresh-interval", "proxy-dial-timeout"),
        .. Idle(NoV2, "proxy-write-timeout", "proxy-read-timeout"),
        .. Idle(NoBackend, "backend-bbolt-freelist-type", "compaction-batch-limit"),
        .. Idle(NoBackend, AlsoExperimental("compaction-sleep-interval", "bootstrap-defrag-threshold-megabytes")),
        .. Idle(OneLog, "log-format", "log-rotation-config-json"),
        .. Idle("slow requests show in the metrics", "warning-apply-duration"),
        .. Idle("slow requests show in the metrics", AlsoExperimental("warning-unary-request-duration")),
        .. Idle(ByHand, ["corrupt-check-time", .. AlsoExperimental("compact-hash-check-time")]),
        .. Idle("members keep 5,000 entries", AlsoExperimental("snapshot-catchup-entries")),
        .. Idle("there is no downgrade procedure", AlsoExperimental("downgrade-check-time")),
        .. Idle("peer connections have heartbeats", "raft-read-timeout", "raft-write-timeout"),
        .. Idle("the store has no feature gates", "feature-gates"),
        .. Idle("the JSON gateway runs inside the server", "client-cert-file", "client-key-file"),
        .. Idle(OwnCertificates, "self-signed-cert-validity"),
        .. Idle(NoV2, "v2-deprecation"),
        .. Idle(NoDiscovery, Prefixed("discovery-", "dial-timeout", "request-timeout", "user", "password")),
        .. Idle(NoDiscovery, Prefixed("discovery-", "keepalive-time", "keepalive-timeout", "cert", "key", "cacert")),
        .. Idle(ByVariables, AlsoExperimental(
            Prefixed("distributed-tracing-", "address", "service-name", "instance-id", "sampling-rate"))),
        .. Switches(Idle(ByVariables, AlsoExperimental("enable-distributed-tracing"))),
        .. Switches(Idle(NoDiscovery, "discovery-insecure-transport", "discovery-insecure-skip-tls-verify")),
        .. Switches(Idle(NoBackend, AlsoExperimental("memory-mlock"))),
        .. Switches(Idle(NoBackend, "experimental-txn-mode-write-with-shared-buffer")),
        .. Switches(Idle("requests continue during a defragmentation", "experimental-stop-grpc-service-on-defrag")),
        .. Switches(Idle("a restarted server can take its ports at once", "socket-reuse-port", "socket-reuse-address")),
        .. Switches(Idle(OneLog, "enable-log-rotation")),
        .. Switches(Idle(ByHand, "experimental-compact-hash-check-enabled")),
        .. Switches(Idle(AuthorityOnly, "peer-skip-client-san-verification")),
        .. Switches(Idle(Always, "experimental-enable-lease-checkpoint-persist")),
        .. Switches(Idle(Always, "pre-vote", "strict-reconfig-check", "experimental-enable-lease-checkpoint")),
        .. Switches(Idle(ByHand, "experimental-initial-corrupt-check")),
        .. Switches(Idle("the first election is like any other", "initial-election-tick-advance")),
        .. Switches(Idle("members with TLS always present certificates", "peer-client-cert-auth")),
        .. Switches(Idle(AuthorityOnly, "experimental-peer-skip-client-san-verification")),
        .. Switches(Idle("profile with dotnet-trace", "enable-pprof")),
        .. Switches(Idle("use --log-level debug", "debug")),
        .. Switches(Idle("every write is flushed to disk", "unsafe-no-fsync")),
        .. Refused("pass its settings as flags or ETCD_* variables", "", "config-file"),
        .. Refused("mount the log's disk at member/wal in --data-dir", "", "wal-dir"),
        .. Refused(NoDiscovery, "", "discovery", "discovery-srv"),
        .. Refused(NoV2, "", "experimental-enable-v2v3"),
        .. Refused(NoV2, "off", "proxy"),
        .. Refused(AuthorityOnly, "", "client-crl-file", "client-cert-allowed-hostname"),
        .. Refused(AuthorityOnly, "", "peer-crl-file", "peer-cert-allowed-cn", "peer-cert-allowed-hostname"),
        .. Refused(SystemTls, "", "cipher-suites"),
        .. Refused(SystemTls, "TLS1.2", "tls-min-version"),
        .. Refused(SystemTls, "TLS1.3", "tls-max-version"),
        .. Refused(NoDiscovery, "", "discovery-token", "discovery-endpoints"),
        .. Refused("--listen-client-urls serves both gRPC and HTTP", "", "listen-client-http-urls"),
        .. Refused("--peer-cert-file serves both directions", "", "peer-client-cert-file", "peer-client-key-file"),
        .. Refused("add one learner at a time", "1", AlsoExperimental("max-learners")),
        .. Refused("programs are served under every host name, and web pages under none", "*", "host-whitelist"),
        .. Switches(Refused(NoV2, "false", "enable-v2")),
        .. Switches(Refused(OwnCertificates, "false", "auto-tls", "peer-auto-tls")),
        .. Switches(Refused("run 'divvy store recover' once", "false", "force-new-cluster")),
        .. Switches(Refused(Always, "true", "enable-grpc-gateway")),
    ];

    /// <summary>The flag of a name. An option that a flag sets counts as one, so that both are not given.</summary>
    public static Flag? Find(string name) =>
        All.FirstOrDefault(flag => flag.Name == name)
        ?? (All.OfType<TakenFlag>().Any(flag => flag.Option == name) ? Same(name) : null);

    private static TakenFlag Same(string name, Func<string, string?>? convert = null) => new(name, name, convert);

    private static IEnumerable<Flag> Idle(string why, params string[] names) =>
        names.Select(name => new IdleFlag(name, why));

    private static IEnumerable<Flag> Refused(string why, string harmless, params string[] names) =>
        names.Select(name => new RefusedFlag(name, why, harmless));

    private static string[] Prefixed(string prefix, params string[] names) => [.. names.Select(name => prefix + name)];

    private static string[] AlsoExperimental(params string[] names) => [.. names, .. Prefixed("experimental-", names)];

    private static IEnumerable<Flag> Switches(IEnumerable<Flag> flags) =>
        flags.Select(flag => flag with { IsSwitch = true });

    private static string WithUnit(string value, string unit) => uint.TryParse(value, out _) ? value + unit : value;

    private static string ZeroWithUnit(string value) => value == "0" ? "0s" : value;

    /// <summary>To etcd, 0 is its default and less is no limit.</summary>
    private static string? Quota(string value) =>
        !long.TryParse(value, out var bytes) || bytes > 0 ? value : bytes < 0 ? $"{long.MaxValue}" : null;
}
