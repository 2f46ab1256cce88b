using System.Collections;
using System.CommandLine;
using System.Globalization;
using System.Text;
using Divvy.Commands.Output;
using Divvy.Packages.Tests.Pages;

namespace Divvy.Cli.Tests.Manual;

/// <summary>The reference of flags lists what the commands declare. <c>REWRITE_SCENARIOS=1</c> writes the page.</summary>
public sealed class FlagsPageTests
{
    /// <summary>A flag that this many commands have is described once.</summary>
    private const int SharedFrom = 8;

    private const string Header = "|Flag|Default|Meaning|\n|---|---|---|\n";

    [Fact]
    public void Page_ListsEveryFlag()
    {
        var root = CommandLine.Build(new CommandConsole(TextWriter.Null, TextWriter.Null, false, _ => null));
        var commands = root.Subcommands.SelectMany(command => Walk(command, "divvy")).ToList();
        var shared = commands.SelectMany(one => FlagsOf(one.Command)).GroupBy(Row).Where(same => same.Count() >= SharedFrom)
            .GroupBy(same => same.First().Name, same => same).Select(named => named.MaxBy(same => same.Count())!.Key).ToList();

        var page = new StringBuilder($"\n## Shared flags\n\nEach command below names those of these flags that it accepts.\n\n{Header}");
        page.AppendJoin("", shared);
        foreach (var (path, command) in commands)
            page.Append(Describe(path, command, shared));

        Page.ShouldEndWith("docs/reference/flags.md", nameof(FlagsPageTests), page.ToString());
    }

    private static IEnumerable<(string Path, Command Command)> Walk(Command command, string parent)
    {
        var path = $"{parent} {command.Name}";
        return command.Hidden ? [] : [(path, command), .. command.Subcommands.SelectMany(child => Walk(child, path))];
    }

    private static IEnumerable<Option> FlagsOf(Command command) => command.Options.Where(option => !option.Hidden);

    private static string Describe(string path, Command command, List<string> shared)
    {
        var level = path.Count(letter => letter == ' ') == 1 ? "##" : "###";
        var text = new StringBuilder($"\n{level} {path}\n\n{Escape(command.Description)}\n");
        if (command.Arguments.Count > 0)
            text.Append('\n').AppendJoin("", command.Arguments.Select(Item));
        var flags = FlagsOf(command).ToLookup(option => shared.Contains(Row(option)));
        if (flags[false].Any())
            text.Append('\n').Append(Header).AppendJoin("", flags[false].Select(Row));
        if (flags[true].Any())
            text.Append("\nShared flags: ").AppendJoin(", ", flags[true].Select(option => $"`{option.Name}`")).Append(".\n");
        return text.ToString();
    }

    private static string Item(Argument argument)
    {
        var need = argument.Arity.MinimumNumberOfValues == 0 ? " (optional)" : "";
        return $"- `{argument.Name.ToUpperInvariant()}`{need}: {Escape(argument.Description)}\n";
    }

    private static string Row(Option option)
    {
        var names = string.Join(", ", option.Aliases.Prepend(option.Name));
        var usage = $"{names} {option.HelpName}".TrimEnd().Replace("|", "\\|");
        var standard = option.Required ? "Required" : Format(option.HasDefaultValue ? option.GetDefaultValue() : null);
        return $"|`{usage}`|{standard}|{Escape(option.Description)}|\n";
    }

    private static string Format(object? value) => value switch
    {
        null or false or "" => "",
        true => "`true`",
        string name when name.EndsWith($"-{Environment.ProcessId}", StringComparison.Ordinal) => "The machine's name and the process ID",
        Enum choice => $"`{choice.ToString().ToLowerInvariant()}`",
        IEnumerable items and not string => Format(string.Join(',', items.Cast<object>())),
        _ => $"`{Convert.ToString(value, CultureInfo.InvariantCulture)}`",
    };

    private static string Escape(string? text) =>
        $"{text}".ReplaceLineEndings(" ").Replace("|", "\\|").Replace("<", "\\<").Replace("*", "\\*");
}
