namespace Divvy.Cli.Serving.EtcdFlags;

/// <summary>Picks etcd's flags from a command line by Go's rules (one dash or two, the value after a space or
/// <c>=</c>, the last one counts), and the variables of those that it does not have.</summary>
internal sealed class FlagReader
{
    private readonly HashSet<string> typed = [];

    /// <summary>By the name of the option, without its dashes.</summary>
    public SortedDictionary<string, Setting> Settings { get; } = new(StringComparer.Ordinal);

    /// <summary>The arguments that are none of etcd's, in their order.</summary>
    public List<string> Others { get; } = [];

    public List<string> Notes { get; } = [];

    public List<string> Errors { get; } = [];

    /// <summary>Whether an option that etcd has not was given.</summary>
    public bool HasOther(string option) => Others.Exists(argument => Split(argument)[0] == option);

    public void ReadArguments(IEnumerable<string> arguments)
    {
        var rest = new Queue<string>(arguments);
        while (rest.TryDequeue(out var argument))
        {
            var parts = Split(argument);
            if (!argument.StartsWith('-') || FlagTable.Find(parts[0].TrimStart('-')) is not { } flag)
            {
                Others.Add(argument);
                continue;
            }

            typed.Add(flag.Name);
            var hasValue = rest.TryPeek(out var next)
                && (flag.IsSwitch ? Truth(next) is not null : !next.StartsWith("--", StringComparison.Ordinal));
            if ((parts is [_, var own] ? own : hasValue ? rest.Dequeue() : flag.IsSwitch ? "true" : null) is { } value)
                Take(flag, value, $"--{flag.Name}");
            else
                Errors.Add($"--{flag.Name} needs a value.");
        }
    }

    public void ReadVariables(Func<string, string?> variable)
    {
        var read = new List<string>();
        foreach (var flag in FlagTable.All)
        {
            if (flag is TakenFlag && variable(flag.Variable)?.Trim() is "")
                Notes.Add($"{flag.Variable} is present but empty, and has no effect.");
            if (variable(flag.Variable)?.Trim() is not { Length: > 0 } value || typed.Contains(flag.Name)
                || (flag is TakenFlag taken && Settings.ContainsKey(taken.Option)))
                continue;
            read.Add(flag.Variable);
            Take(flag, value, flag.Variable);
        }

        if (read.Count > 0)
            Notes.Add($"read from the environment: {string.Join(", ", read)}");
    }

    private static string[] Split(string argument) => argument.Split(['=', ':'], 2);

    private static string? Truth(string text) => text.ToLowerInvariant() switch
    {
        "1" or "t" or "true" => "true",
        "0" or "f" or "false" => "false",
        _ => null,
    };

    private void Take(Flag flag, string text, string source)
    {
        if ((flag.IsSwitch ? Truth(text) : text) is not { } value)
            Errors.Add($"{source} is '{text}': it must be true or false.");
        else if (flag is TakenFlag taken)
            Set(taken, value, source);
        else if (flag is IdleFlag idle)
            Notes.Add($"{source} has no effect: {idle.Why}.");
        else if (flag is RefusedFlag refused && value.Length > 0 && value != refused.Harmless)
            Errors.Add($"{source}={value} is not supported: {refused.Why}.");
    }

    private void Set(TakenFlag flag, string value, string source)
    {
        var isEtcds = source != $"--{flag.Option}";
        if (Settings.TryGetValue(flag.Option, out var earlier) && earlier.Source != source)
            Errors.Add($"{earlier.Source} and {source} set the same option: specify only one.");
        else if (isEtcds && value.Length == 0)
            Settings.Remove(flag.Option);
        else
            Settings[flag.Option] = new Setting(flag.Convert is { } convert ? convert(value) : value, source, isEtcds);
    }
}
