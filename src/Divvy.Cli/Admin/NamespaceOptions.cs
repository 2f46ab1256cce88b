using System.CommandLine;
using Divvy.Commands.Parsing;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Layout;
using Divvy.Core.Assignment;
using Divvy.Core.Planning;

namespace Divvy.Cli.Admin;

/// <summary>The settings of a namespace as options, shared by the commands that create or change one. An option that
/// was
/// not given stays out, so that the server's default, or the present value, counts.</summary>
internal sealed class NamespaceOptions
{
    private static readonly Dictionary<string, PlacementStrategy> strategies = new(StringComparer.Ordinal)
    {
        ["balanced"] = PlacementStrategy.Balanced,
        ["rendezvous"] = PlacementStrategy.Rendezvous,
        ["consistent-hash-bounded"] = PlacementStrategy.ConsistentHashBounded,
    };

    private static readonly Dictionary<string, OwnershipMode> modes = new(StringComparer.Ordinal)
    {
        ["exclusive"] = OwnershipMode.Exclusive,
        ["affinity"] = OwnershipMode.Affinity,
    };

    private readonly Option<int?> shards = TypedOption.OptionalNumber(
        "--shards", 1, 1_000_000, "The number of shards. Can't be changed later.");
    private readonly Option<string?> layout = Word(
        "--layout",
        ["fixed", "ranges", "listed"],
        "fixed: equal key ranges. ranges: key ranges that split and merge by load. listed: shards added and finished"
            + " by name. Can't be changed later.");

    private readonly Option<string?> mode = Word(
        "--mode", modes.Keys, "exclusive: never two owners. affinity: availability first. Can't be changed later.");
    private readonly Option<string?> strategy = Word("--strategy", strategies.Keys, "How shards are placed.");
    private readonly Option<int?> standbys = TypedOption.OptionalNumber("--standbys", 0, 2, "Warm standbys per shard.");
    private readonly Option<int?> readReplicas = TypedOption.OptionalNumber(
        "--read-replicas", 0, 2, "In affinity mode, how many standbys serve reads of hot keys.");
    private readonly Option<int?> maxMoves = TypedOption.OptionalNumber(
        "--max-moves", 1, 100_000, "The maximum number of planned moves in progress.");
    private readonly Option<Duration?> sessionTtl = TypedOption.OptionalDuration(
        "--session-ttl", "How long a session lasts without a heartbeat from its instance.");

    private readonly Option<Duration?> activationTimeout = TypedOption.OptionalDuration(
        "--activation-timeout", "How long a new owner may take to activate a shard before the shard moves back.");

    private readonly Option<int?> healthFailures = TypedOption.OptionalNumber(
        "--health-failures", 1, 100_000, "How many shards an instance may fail on before it is suspended.");

    private readonly Option<Duration?> healthPause = TypedOption.OptionalDuration(
        "--health-pause", "The length of the first suspension. Each further one doubles.");

    private readonly Option<Duration?> healthMaxPause = TypedOption.OptionalDuration(
        "--health-max-pause", "The maximum length of a suspension.");

    private readonly Option<int?> loadTolerance = TypedOption.OptionalNumber(
        "--load-tolerance", 1, 100, "How far above its share of the load an instance may be, in percent.");

    private readonly Option<int?> requestWeight = TypedOption.OptionalNumber(
        "--request-weight", 0, 100, "The weight of the request rate in a shard's load.");

    private readonly Option<int?> busyWeight = TypedOption.OptionalNumber(
        "--busy-weight", 0, 100, "The weight of request time in a shard's load.");

    private readonly Option<Duration?> moveCooldown = TypedOption.OptionalDuration(
        "--move-cooldown", "How long a shard is exempt from rebalancing after a move.");

    private readonly Option<int?> splitAt = TypedOption.OptionalNumber(
        "--split-at", 0, 1_000, "Ranges layout: split a shard at this multiple of the mean load; 0: never.");

    private readonly Option<Duration?> mergeAfter = TypedOption.OptionalDuration(
        "--merge-after", "Ranges layout: how long adjacent shards must be cold before they merge.");

    /// <summary>Options of what may be set when a namespace comes to be.</summary>
    public IEnumerable<Option> ForCreation => [layout, shards, mode, .. ForChange];

    /// <summary>Options of what may change later.</summary>
    public IEnumerable<Option> ForChange =>
    [
        .. ForServer.Except([shards, mode]), readReplicas, sessionTtl, activationTimeout, healthFailures, healthPause,
        healthMaxPause, loadTolerance, requestWeight, busyWeight, moveCooldown, splitAt,
        mergeAfter,
    ];

    /// <summary>As <see cref="ForCreation"/>, without what a server has for all.</summary>
    public IEnumerable<Option> ForServer => [shards, mode, strategy, standbys, maxMoves];

    public NamespaceConfig Config(ParseResult parsed)
    {
        var standard = new NamespaceConfig();
        return standard with
        {
            Shards = parsed.GetValue(shards) ?? standard.Shards,
            Mode = parsed.GetValue(mode) is { } modeWord ? modes[modeWord] : standard.Mode,
            Strategy = parsed.GetValue(strategy) is { } strategyWord ? strategies[strategyWord] : standard.Strategy,
            Standbys = parsed.GetValue(standbys) ?? standard.Standbys,
            MaxMovesInFlight = parsed.GetValue(maxMoves) ?? standard.MaxMovesInFlight,
        };
    }

    public NamespaceCreate Creation(string name, ParseResult parsed) => new()
    {
        Name = name,
        Layout = parsed.GetValue(layout),
        Shards = parsed.GetValue(shards),
        Mode = parsed.GetValue(mode),
        Strategy = parsed.GetValue(strategy),
        Standbys = parsed.GetValue(standbys),
        ReadReplicas = parsed.GetValue(readReplicas),
        MaxMovesInFlight = parsed.GetValue(maxMoves),
        SessionTtlMs = Milliseconds(parsed.GetValue(sessionTtl)),
        ActivationTimeoutMs = Milliseconds(parsed.GetValue(activationTimeout)),
        HealthFailures = parsed.GetValue(healthFailures),
        HealthPauseMs = Milliseconds(parsed.GetValue(healthPause)),
        HealthMaxPauseMs = Milliseconds(parsed.GetValue(healthMaxPause)),
        LoadTolerance = parsed.GetValue(loadTolerance),
        RequestWeight = parsed.GetValue(requestWeight),
        BusyWeight = parsed.GetValue(busyWeight),
        MoveCooldownMs = Milliseconds(parsed.GetValue(moveCooldown)),
        SplitAt = parsed.GetValue(splitAt),
        MergeAfterMs = Milliseconds(parsed.GetValue(mergeAfter)),
    };

    public NamespaceChange Change(ParseResult parsed) => new()
    {
        Strategy = parsed.GetValue(strategy),
        Standbys = parsed.GetValue(standbys),
        ReadReplicas = parsed.GetValue(readReplicas),
        MaxMovesInFlight = parsed.GetValue(maxMoves),
        SessionTtlMs = Milliseconds(parsed.GetValue(sessionTtl)),
        ActivationTimeoutMs = Milliseconds(parsed.GetValue(activationTimeout)),
        HealthFailures = parsed.GetValue(healthFailures),
        HealthPauseMs = Milliseconds(parsed.GetValue(healthPause)),
        HealthMaxPauseMs = Milliseconds(parsed.GetValue(healthMaxPause)),
        LoadTolerance = parsed.GetValue(loadTolerance),
        RequestWeight = parsed.GetValue(requestWeight),
        BusyWeight = parsed.GetValue(busyWeight),
        MoveCooldownMs = Milliseconds(parsed.GetValue(moveCooldown)),
        SplitAt = parsed.GetValue(splitAt),
        MergeAfterMs = Milliseconds(parsed.GetValue(mergeAfter)),
    };

    private static int? Milliseconds(Duration? duration) => (int?)duration?.Value.TotalMilliseconds;

    private static Option<string?> Word(string name, IEnumerable<string> words, string description)
    {
        string[] all = [.. words];
        var option = new Option<string?>(name) { Description = description, HelpName = string.Join('|', all) };
        return option.AcceptOnlyFromAmong(all);
    }
}
