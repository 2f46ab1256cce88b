using System.CommandLine;
using System.Globalization;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Server;
using Divvy.Server.Addresses;
using Divvy.Store.Node;

namespace Divvy.Cli.Serving;

/// <summary>The options of <c>divvy server</c> that say what clients get of the embedded store: limits, tokens and
/// history. Their names are etcd's.</summary>
internal sealed class ApiOptions
{
    private const string ByRevision = "revision";

    /// <summary>Ten years; more is a number of revisions without its mode.</summary>
    private const int MostHours = 87_600;

    private static readonly ServerStoreOptions standard = new();

    private readonly Option<int> operations = TypedOption.Number(
        "--max-txn-ops", standard.MaxTxnOperations, 1, int.MaxValue, "The maximum operations per transaction.");
    private readonly Option<int> bytes = TypedOption.Number(
        "--max-request-bytes", standard.MaxRequestBytes, 1, MemberOptions.LargestRequestBytes,
        "The maximum size of a client's write.");
    private readonly Option<TokenChoice?> tokens = TypedOption.Of<TokenChoice>(
        "--auth-token", "KIND",
        "The token type: simple, or jwt,sign-method=RS256,priv-key=FILE[,pub-key=FILE][,ttl=5m].",
        TokenChoice.TryParse);
    private readonly Option<Duration> tokenTtl = TypedOption.Duration(
        "--auth-token-ttl", new Duration(standard.TokenTtl), "How long a simple token is valid after its last use.");
    private readonly Option<Duration> progress = TypedOption.Duration(
        "--watch-progress-notify-interval", new Duration(standard.WatchProgressInterval),
        "How often an idle watch gets a progress notification, if it requested them.");
    private readonly Option<string?> mode = TypedOption.Text(
        "--auto-compaction-mode", $"periodic|{ByRevision}", "Whether the retention is a time (default) or a count.")
        .AcceptOnlyFromAmong("periodic", ByRevision);
    private readonly Option<string> retention = TypedOption.Text(
        "--auto-compaction-retention", "0", "AMOUNT",
        "History to keep: hours or a duration, or a number of revisions; 0: all.");

    public IReadOnlyList<Option> All => [operations, bytes, tokens, tokenTtl, progress, mode, retention];

    /// <exception cref="CommandException">The retention does not go with its mode.</exception>
    public ServerStoreOptions ReadInto(ServerStoreOptions store, ParseResult parsed)
    {
        store.MaxTxnOperations = parsed.GetValue(operations);
        store.MaxRequestBytes = parsed.GetValue(bytes);
        store.Tokens = parsed.GetValue(tokens);
        // Zero is how etcd is told to use its default.
        if (parsed.GetValue(tokenTtl).Value is { Ticks: > 0 } ttl)
            store.TokenTtl = ttl;
        if (parsed.GetValue(progress).Value is { Ticks: > 0 } interval)
            store.WatchProgressInterval = interval;
        var kept = parsed.GetRequiredValue(retention);
        var isNumber = long.TryParse(kept, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        if (parsed.GetValue(mode) == ByRevision)
            store.RetainedRevisions = isNumber ? number : throw Refused($"'{kept}' is not a number of revisions.");
        else if (!isNumber)
            store.RetainedTime = DurationText.TryParse(kept, out var time, out var error) ? time : throw Refused(error);
        else if (number <= MostHours)
            store.RetainedTime = TimeSpan.FromHours(number);
        else
            throw Refused($"{kept} hours are more than ten years; for revisions, add {mode.Name} {ByRevision}.");
        return store;
    }

    private CommandException Refused(string cause) => new(ExitCode.Usage, $"{retention.Name}: {cause}");
}
