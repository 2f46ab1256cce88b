using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;

namespace Divvy.Programs.Language;

/// <summary>All that happens in one test: the cluster, and the programs, commands and faults with their times.</summary>
/// <param name="Seed">Decides what the script leaves open in a simulation, such as the delays of packets.</param>
/// <param name="Settings">The cluster.</param>
/// <param name="Steps">What happens.</param>
public sealed partial record Script(ulong Seed, Settings Settings, IReadOnlyList<Step> Steps)
{
    private const string Header = "with ";
    private const int MaxNodes = 9;

    private static readonly Settings defaults = new();
    private static readonly PropertyInfo[] settings = typeof(Settings).GetProperties();

    /// <summary>How many steps are a client's program. A repeated step counts once.</summary>
    public int Programs => Steps.Count(step => Grammar.Programs.Contains(step.Instruction.Op));

    private IEnumerable<PropertyInfo> Changed => settings.Where(one => !Equals(one.GetValue(Settings), one.GetValue(defaults)));

    /// <summary>Reads what <see cref="ToString"/> writes. A line that begins with # is a comment.</summary>
    /// <exception cref="FormatException">It names the line and what is wrong with it.</exception>
    public static Script Parse(string text)
    {
        var script = new Script(0, defaults, []);
        List<Step> steps = [];
        foreach (var (index, line) in text.Split('\n', StringSplitOptions.TrimEntries).Index())
        {
            try
            {
                if (line.StartsWith(Header, StringComparison.Ordinal))
                    script = line[Header.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries).Aggregate(script, Assign);
                else if (line is [not '#', ..])
                    steps.Add(ParseStep(line));
            }
            catch (Exception failure) when (failure is FormatException or OverflowException)
            {
                throw new FormatException($"line {index + 1}: {failure.Message}", failure);
            }
        }

        return script with { Steps = steps };
    }

    /// <summary>The scripts that differ from this one by one setting that has its default.</summary>
    public IEnumerable<Script> WithOneDefault() => Changed.Select(one => With(one, one.GetValue(defaults)));

    public override string ToString()
    {
        var assignments = Changed.Select(one => $" {one.Name}={one.GetValue(Settings)}".ToLowerInvariant());
        return $"{Header}seed={Seed}{string.Concat(assignments)}\n{string.Join('\n', Steps)}";
    }

    private static Script Assign(Script script, string assignment)
    {
        if (assignment.Split('=') is not [var name, var text])
            throw new FormatException($"'{assignment}' is not NAME=VALUE");
        if (name is "seed")
            return script with { Seed = ulong.Parse(text, CultureInfo.InvariantCulture) };
        var setting = Array.Find(settings, one => one.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
            ?? throw new FormatException($"'{name}' is not a setting");
        var value = Convert.ChangeType(text, setting.PropertyType, CultureInfo.InvariantCulture);
        var least = setting.Name is nameof(Settings.Skew) ? 0 : 1;
        var most = setting.Name is nameof(Settings.Nodes) ? MaxNodes : 10_000;
        if (value is int number && (number < least || number > most))
            throw new FormatException($"'{name}' must be from {least} to {most}");
        return script.With(setting, value);
    }

    private static Step ParseStep(string line)
    {
        var parts = StepLine().Match(line);
        if (!parts.Success || BlockParser.Parse(parts.Groups[2].Value) is not [var instruction])
            throw new FormatException("a step has the form 'at MILLISECONDS: INSTRUCTION'");
        if (Grammar.ErrorOf(instruction) is { } error)
            throw new FormatException(error);
        return new(int.Parse(parts.Groups[1].Value, CultureInfo.InvariantCulture), instruction);
    }

    [GeneratedRegex(@"^at\s+([0-9]+)\s*:(.*)$")]
    private static partial Regex StepLine();

    private Script With(PropertyInfo setting, object? value)
    {
        var copy = Settings with { };
        setting.SetValue(copy, value);
        return this with { Settings = copy };
    }
}
