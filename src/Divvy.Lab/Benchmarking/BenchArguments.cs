using System.CommandLine;

namespace Divvy.Lab.Benchmarking;

/// <summary>etcd's benchmark takes a subcommand's flags before its name too: <c>--consistency=s range /</c>. The
/// parser does not, so the names are moved to the front.</summary>
internal static class BenchArguments
{
    /// <summary>Command lines of anything but <c>bench</c> stay as they are.</summary>
    public static IReadOnlyList<string> Arrange(Command root, IReadOnlyList<string> arguments) =>
        arguments is [BenchCommand.Name, ..]
            ? [.. NamesFirst(root.Subcommands.Single(one => one.Name == BenchCommand.Name), [.. arguments.Skip(1)], [])]
            : arguments;

    private static IEnumerable<string> NamesFirst(Command command, List<string> words, IEnumerable<Option> above)
    {
        Option[] shared = [.. above, .. command.Options];
        for (var at = 0; at < words.Count && words[at] != "--"; at++)
        {
            var named = command.Subcommands.FirstOrDefault(one => one.Name == words[at]);
            if (named is null || (at > 0 && WantsValue(words[at - 1], shared.Concat(named.Options))))
                continue;
            words.RemoveAt(at);
            return NamesFirst(named, words, shared).Prepend(command.Name);
        }
        return words.Prepend(command.Name);
    }

    private static bool WantsValue(string word, IEnumerable<Option> options) => options.Any(option =>
        option.Arity.MinimumNumberOfValues > 0 && (option.Name == word || option.Aliases.Contains(word)));
}
