using System.CommandLine;
using System.Globalization;
using Divvy.Commands.Output;

namespace Divvy.Cli.StoreAdmin;

/// <summary>One use of a command to a running store: what was typed, whom to ask, and how to show the answer.</summary>
internal sealed record StoreCall(
    StoreClient Client, CommandConsole Console, ParseResult Parsed, OutputFormat Format)
    : CommandCall(Console, Parsed, Format)
{
    /// <summary>A member's id as etcd's tools print it.</summary>
    public static string Id(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);

    /// <summary>Prints rows: as they are, or as a table.</summary>
    public void Show<T>(IReadOnlyList<T> rows, string[] header, Func<T, object?[]> cells, string whyEmpty = "None.") =>
        Show(rows, all => new TextTable(header).AddAll(all, cells), whyEmpty);
}
