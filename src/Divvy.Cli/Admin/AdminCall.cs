using System.CommandLine;
using Divvy.Commands.Admin;
using Divvy.Commands.Output;

namespace Divvy.Cli.Admin;

/// <summary>One use of an admin command: what was typed, whom to ask, and how to show the answer.</summary>
internal sealed record AdminCall(
    AdminClient Client, CommandConsole Console, ParseResult Parsed, string Namespace, OutputFormat Format)
    : CommandCall(Console, Parsed, Format)
{
    /// <summary>The path of something in the namespace.</summary>
    public string Path(params string[] segments) =>
        string.Join('/', segments.Prepend(Namespace).Select(Uri.EscapeDataString).Prepend("namespaces"));

    /// <summary>The path of a route in the namespace, with the parameters that have a value.</summary>
    public string WithQuery(string route, params IEnumerable<(string Name, string? Value)> query) =>
        $"{Path()}/{route}?" + string.Join('&', query.Where(one => one.Value is not null)
            .Select(one => $"{one.Name}={Uri.EscapeDataString(one.Value!)}"));
}
