using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Divvy.Cli.Doctor;

/// <summary>Removes from responses of the admin API what could hold secrets, or users' keys and values. It lists the
/// texts to keep, not those to remove, so a field that a later server adds is removed too. Pure.</summary>
internal static partial class Redaction
{
    public const string Removed = "(removed)";

    /// <summary>Fields with names, states and times. Errors of handlers, labels and audit details are not among them.
    /// </summary>
    private static readonly HashSet<string> kept = new(StringComparer.Ordinal)
    {
        "address", "at", "from", "health", "id", "kind", "layout", "leader", "member", "mode", "name", "namespace",
        "next", "outcome", "owner", "ownerAddress", "ownerSession", "parents", "phase", "pin", "range", "registeredBy",
        "server", "session", "shard", "since", "standbys", "status", "store", "strategy", "time", "to", "user",
        "verb", "version", "zone", "how", "instance", "sessionEnded", "text", "until",
    };

    /// <summary>Fields with objects whose own field names are Divvy's.</summary>
    private static readonly HashSet<string> entered = new(StringComparer.Ordinal)
    {
        "", "changes", "events", "instances", "namespaces", "splits", "unplaceable",
        "failing", "gone", "lostMembers", "marks",
    };

    public static JsonNode? Apply(JsonNode? response) => Apply(response, "");

    /// <summary>Removes the user, password, path and query of each URL in a text.</summary>
    public static string TrimUrls(string text) => Url().Replace(text, "${scheme}${host}");

    private static JsonNode? Apply(JsonNode? node, string field) => node switch
    {
        JsonArray items => new JsonArray([.. items.Select(item => Apply(item, field))]),
        JsonObject fields when entered.Contains(field) =>
            new JsonObject(fields.Select(one => KeyValuePair.Create(one.Key, Apply(one.Value, one.Key)))),
        JsonObject => Removed,
        JsonValue value when value.GetValueKind() == JsonValueKind.String => Apply(value.GetValue<string>(), field),
        _ => node?.DeepClone(),
    };

    private static string Apply(string text, string field) => field switch
    {
        // A reason can quote a handler's error after a colon.
        "reason" => text.Split(": ", 2) is [var start, _] ? $"{start}: {Removed}" : text,
        _ => kept.Contains(field) ? TrimUrls(text) : Removed,
    };

    [GeneratedRegex(@"(?<scheme>\w+://)([^\s/""]*@)?(?<host>[^\s/?#""]*)[^\s""]*", RegexOptions.NonBacktracking)]
    private static partial Regex Url();
}
