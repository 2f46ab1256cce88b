using System.CommandLine;
using System.Text.RegularExpressions;
using Divvy.Cli.Serving.EtcdFlags;
using Divvy.Commands.Output;
using Divvy.Packages.Tests.Pages;
using Divvy.TestKit;

namespace Divvy.Cli.Tests.Manual;

/// <summary>The commands in the documentation are valid shell, and name only commands, flags, files and packages that
/// exist. The tutorials and the upgrade procedure are also run, by the tests of the packages.</summary>
public sealed class DocumentedCommandTests
{
    private static readonly (string Page, string Code)[] blocks =
    [
        .. from page in Page.All
           from block in Page.Blocks(page)
           where block.Language is "sh" or "bash"
           select (page, block.Code.Replace("\\\n", " ")),
    ];

    private readonly RootCommand root = CommandLine.Build(new CommandConsole(TextWriter.Null, TextWriter.Null, false, _ => null));

    [InstalledFact("bash")]
    public async Task EveryShellBlock_Parses()
    {
        using var directory = new TempDirectory("blocks");
        foreach (var page in blocks.GroupBy(block => block.Page, block => block.Code))
        {
            var script = directory.File(page.Key.Replace('/', '-'));
            await File.WriteAllTextAsync(script, string.Concat(page));

            (await ChildProcess.RunAsync("bash", ["-n", script])).ShouldBeEmpty();
        }
    }

    [Fact]
    public void EveryDivvyCommand_HasKnownSubcommandsAndFlags()
    {
        var inBlocks = Find(blocks, @"(?m)(?:^|[ (])(?:\./)?divvy ((?:'[^']*'|[^#|&;<>)\n])+)")
            .Where(found => !Regex.IsMatch(found.Line, @"\b(helm|dotnet|install|useradd) .*divvy "));
        // The threads that the architecture page lists have names such as "divvy raft".
        var texts = Page.All.Except(["docs/design/architecture.md"]).Select(page => (page, Page.Text(page)));
        var inText = Find(texts, @"`(?:\./)?divvy ([^`]+)`");
        var commands = inBlocks.Concat(inText).ToList();

        commands.Count.ShouldBeGreaterThan(200);
        commands.Where(found => !IsKnown(found.Text)).Select(found => $"{found.Page}: divvy {found.Text}").ShouldBeEmpty();
    }

    [Theory]
    [InlineData(@"(?m)(?:^|[ =])((?:bench|deploy|eng|samples|sim|src|test)/[\w./-]+)(?=\s)", "{0}")]
    [InlineData(@"package (Divvy[\w.]+)", "src/{0}")]
    [InlineData(@"dotnet new (divvy-\w+)", "templates/content/{0}")]
    public void EveryPathPackageAndTemplate_Exists(string pattern, string path)
    {
        // One example has a placeholder in a file name.
        var named = Find(blocks, pattern).Where(found => !found.Text.Contains("NAME")).ToList();

        named.ShouldNotBeEmpty();
        named.Where(found => !Path.Exists(Path.Combine(Checkout.Root, path.Replace("{0}", found.Text))))
            .Select(found => $"{found.Page}: {found.Text}").ShouldBeEmpty();
    }

    private static IEnumerable<(string Page, string Line, string Text)> Find(IEnumerable<(string Page, string Code)> texts, string pattern) =>
        from text in texts
        from line in text.Code.Split('\n')
        where !line.StartsWith('#')
        from Match match in Regex.Matches(line + "\n", pattern)
        select (text.Page, line, match.Groups[1].Value);

    private bool IsKnown(string typed)
    {
        var plain = Regex.Replace(typed, "'[^']*'|\"[^\"]*\"", "TEXT").Replace("[", "").Replace("]", "");
        var words = new Translation(plain.Split(' ', StringSplitOptions.RemoveEmptyEntries), _ => null).Arguments;
        Command command = root;
        var followsFlag = false;
        foreach (var word in words)
        {
            var isFlag = word.StartsWith('-');
            if (command.Subcommands.FirstOrDefault(one => one.Name == word || one.Aliases.Contains(word)) is { } next)
                command = next;
            else if (!isFlag && !followsFlag && command.Subcommands.Count > 0 && command.Arguments.Count == 0)
                return false;
            followsFlag = isFlag;
        }

        // A noun alone stands for its subcommand "list".
        Command[] meant = [command, .. command.Subcommands.Where(one => one.Name == "list")];
        var flags = meant.SelectMany(OptionsOf).SelectMany(option => option.Aliases.Prepend(option.Name)).ToHashSet();
        return words.Where(word => Regex.IsMatch(word, "^--?[a-z]")).All(word => flags.Contains(word.Split('=')[0]));
    }

    private static IEnumerable<Option> OptionsOf(Command command) =>
        command.Options.Concat(command.Parents.OfType<Command>().SelectMany(OptionsOf).Where(option => option.Recursive));
}
