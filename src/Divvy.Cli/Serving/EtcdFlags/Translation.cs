using System.Text.RegularExpressions;

namespace Divvy.Cli.Serving.EtcdFlags;

/// <summary>A command line whose etcd flags and variables have become options of <c>divvy server</c>, so that what
/// starts an etcd starts a member. Values are checked by the options that they become.</summary>
internal sealed partial class Translation
{
    private readonly FlagReader line = new();

    public Translation(IReadOnlyList<string> arguments, Func<string, string?> variable)
    {
        Arguments = arguments;
        if (arguments is not ["server", ..] || arguments.Any(argument => argument is "--help" or "-h" or "-?"))
            return;
        line.ReadArguments(arguments.Skip(1));
        // The variables describe one member: not a server on an etcd, nor each of those that another command starts.
        if (!line.HasOther("--etcd") && !line.HasOther("--supervised"))
            line.ReadVariables(variable);
        ClusterFlags.Translate(line);
        ListenFlags.Translate(line);
        if (line.Settings.GetValueOrDefault("auto-compaction-mode") is { } mode
            && line.Settings.GetValueOrDefault("auto-compaction-retention")?.Value is null or "0")
            line.Notes.Add($"{mode.Source} has no effect: it needs an --auto-compaction-retention above 0.");
        Arguments = [arguments[0], .. line.Settings.SelectMany(pair => Words(pair.Key, pair.Value)), .. line.Others];
    }

    public IReadOnlyList<string> Arguments { get; }

    /// <summary>What the operator should know.</summary>
    public IReadOnlyList<string> Notes => line.Notes;

    /// <summary>Why no server may start.</summary>
    public IReadOnlyList<string> Errors => line.Errors;

    /// <summary>A message with the names that were typed in the place of the options that they became.</summary>
    public string AsTyped(string message) => OptionName().Replace(
        message, option => line.Settings.GetValueOrDefault(option.Value[2..])?.Source ?? option.Value);

    private static string[] Words(string option, Setting setting) => setting.Value switch
    {
        null => [],
        "" => [$"--{option}", ""],
        var value => [$"--{option}={value}"],
    };

    [GeneratedRegex("--[a-z-]+")]
    private static partial Regex OptionName();
}
