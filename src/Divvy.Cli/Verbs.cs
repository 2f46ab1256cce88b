using System.CommandLine;

namespace Divvy.Cli;

/// <summary>What was meant by a command line that names no verb, or a wrong one.</summary>
internal static class Verbs
{
    private const string List = "list";

    /// <summary><c>divvy instances</c> is <c>divvy instances list</c>.</summary>
    public static IReadOnlyList<string> WithList(Command root, IReadOnlyList<string> words)
    {
        var (command, at) = (root, 0);
        for (; at < words.Count && Below(command, words[at]) is { } next; at++)
            command = next;
        return Below(command, List) is not null && (at == words.Count || words[at].StartsWith('-'))
            && !words.Any(word => word is "--help" or "-h" or "-?")
                ? [.. words.Take(at), List, .. words.Skip(at)]
                : words;
    }

    /// <summary>The verbs or options that are nearest to the first word that was not understood.</summary>
    public static IReadOnlyList<string> Suggest(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        // A mistyped option is taken for an argument where the verb has one.
        var taken = command.Arguments.SelectMany(argument => parsed.GetResult(argument)?.Tokens ?? [])
            .Select(token => token.Value).Where(word => word.StartsWith("--", StringComparison.Ordinal));
        if (taken.Concat(parsed.UnmatchedTokens).FirstOrDefault()?.Split('=')[0].ToLowerInvariant()
            is not { Length: > 1 and < 64 } typed)
            return [];
        if (typed[0] == '-')
        {
            return Nearest(typed.TrimStart('-'), command.Options.Where(option => !option.Hidden)
                .Select(option => (option.Name.TrimStart('-'), option.Name)));
        }
        if (command.Subcommands.Count == 0)
            return [];
        return Nearest(typed, Names(command.Subcommands)) is { Count: > 0 } near
            ? near
            : [.. Names(All(parsed.RootCommandResult.Command)).Where(one => one.Word == typed).Select(one => one.Said)];
    }

    /// <summary>Such as <c>divvy ns list</c>.</summary>
    public static string PathOf(Command command) =>
        command.Parents.OfType<Command>().FirstOrDefault() is { } above ? $"{PathOf(above)} {command.Name}" : "divvy";

    private static Command? Below(Command command, string word) =>
        command.Subcommands.FirstOrDefault(one => one.Name == word || one.Aliases.Contains(word));

    private static IEnumerable<Command> All(Command command) =>
        command.Subcommands.Concat(command.Subcommands.SelectMany(All));

    private static IEnumerable<(string Word, string Said)> Names(IEnumerable<Command> commands) =>
        from command in commands
        where !command.Hidden
        from name in command.Aliases.Prepend(command.Name)
        select (name, PathOf(command));

    private static List<string> Nearest(string typed, IEnumerable<(string Word, string Said)> known) =>
    [
        .. known.GroupBy(one => one.Word.StartsWith(typed, StringComparison.Ordinal) && one.Word != typed
                ? 1
                : Distance(typed, one.Word))
            .Where(group => group.Key <= (typed.Length > 4 ? 2 : 1))
            .MinBy(group => group.Key)?.Select(one => one.Said).Distinct().Take(3) ?? [],
    ];

    /// <summary>Letters to add, drop, replace, or swap with their neighbours.</summary>
    private static int Distance(string one, string other)
    {
        var steps = new int[one.Length + 1, other.Length + 1];
        for (var i = 0; i <= one.Length; i++)
        {
            for (var j = 0; j <= other.Length; j++)
            {
                steps[i, j] = i == 0 || j == 0 ? i + j : Math.Min(
                    Math.Min(steps[i - 1, j], steps[i, j - 1]) + 1,
                    steps[i - 1, j - 1] + (one[i - 1] == other[j - 1] ? 0 : 1));
                if (i > 1 && j > 1 && one[i - 1] == other[j - 2] && one[i - 2] == other[j - 1])
                    steps[i, j] = Math.Min(steps[i, j], steps[i - 2, j - 2] + 1);
            }
        }
        return steps[one.Length, other.Length];
    }
}
