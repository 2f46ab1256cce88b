using System.Collections.Immutable;
using Divvy.Coordination.Layout;

namespace Divvy.WebConsole.Verbs;

/// <summary>A console command with its target and the form values entered so far.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Order
{
    internal Order(Verb verb, string? space, string target = "") => (Verb, Namespace, Target) = (verb, space, target);

    internal Verb Verb { get; }

    /// <summary>Null: it makes one.</summary>
    internal string? Namespace { get; }

    /// <summary>An instance, a shard or a key.</summary>
    internal string Target { get; }

    /// <summary>Only what the operator has touched.</summary>
    internal ImmutableSortedDictionary<string, string> Values { get; init; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>Those that were on the page when an approval was asked for.</summary>
    internal IReadOnlyList<ApprovedMove> Moves { get; init; } = [];

    /// <summary>For the audit log.</summary>
    internal string Detail => string.Join(
        ' ',
        [
            Target,
            .. Values.Select(one => $"{one.Key}={one.Value}"),
            .. Moves.Select(move => $"{move.Shard}>{move.To}"),
            Verb == Verb.Withdraw ? "none: approved moves are withdrawn" : "",
        ]).Trim();

    internal string? this[string name] => Values.GetValueOrDefault(name);

    internal Order With(string name, string? value) => this with
    {
        Values = string.IsNullOrWhiteSpace(value) ? Values.Remove(name) : Values.SetItem(name, value.Trim()),
    };
}
