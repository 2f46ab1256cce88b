using System.Globalization;

namespace Divvy.Lab.Measurement;

/// <summary>Processor time as Linux counts it, in hundredths of a second.</summary>
internal static class ProcessorTime
{
    /// <summary>USER_HZ: the same on every Linux that .NET runs on.</summary>
    private const double TicksPerSecond = 100;

    private const int ParentField = 1;
    private const int UserField = 11;
    private const int SystemField = 12;
    private const int ChildrenSystemField = 14;
    private const int StealField = 8;

    /// <summary>What a process has used, its threads included.</summary>
    public static TimeSpan OfProcess(int processId) => Parse(File.ReadAllText($"/proc/{processId}/stat"));

    /// <summary>What the whole machine has used, without idling and waiting for disks.</summary>
    public static TimeSpan OfMachine() => ParseMachine(File.ReadLines("/proc/stat").First());

    /// <summary>What a hypervisor has given to other virtual machines while this one had work.</summary>
    public static TimeSpan Stolen()
    {
        var fields = File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return Ticks(Number(fields[StealField]));
    }

    /// <summary>The machine's processors, including those that this process may not use.</summary>
    public static int CountProcessors() =>
        File.ReadLines("/proc/stat").Count(line => line is ['c', 'p', 'u', not ' ', ..]);

    /// <summary>What a process and its descendants have used, including those that have exited.</summary>
    public static TimeSpan OfTree(int processId)
    {
        var directories = Directory.EnumerateDirectories("/proc")
            .Where(directory => Path.GetFileName(directory).All(char.IsAsciiDigit));
        return ParseTree(processId, directories.Select(TryReadStat).OfType<string>());
    }

    /// <summary>The same from the <c>/proc/PID/stat</c> of all processes.</summary>
    public static TimeSpan ParseTree(int processId, IEnumerable<string> stats)
    {
        var processes = stats.ToDictionary(stat => Number(stat[..stat.IndexOf(' ')]), FieldsOf);
        var children = processes.ToLookup(process => Number(process.Value[ParentField]), process => process.Key);
        return Ticks(Sum(processId));

        long Sum(long id) => processes[id][UserField..(ChildrenSystemField + 1)].Sum(Number) + children[id].Sum(Sum);
    }

    /// <summary>User and system time of a <c>/proc/PID/stat</c>; the name in it may hold blanks and parentheses.
    /// </summary>
    public static TimeSpan Parse(string stat)
    {
        var fields = FieldsOf(stat);
        return Ticks(Number(fields[UserField]) + Number(fields[SystemField]));
    }

    /// <summary>The busy time of the first line of <c>/proc/stat</c>: user, nice, system, irq, softirq.</summary>
    public static TimeSpan ParseMachine(string line)
    {
        var fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        int[] busy = [1, 2, 3, 6, 7];
        return Ticks(busy.Sum(field => Number(fields[field])));
    }

    /// <summary>Null: the process has exited meanwhile, or is hidden.</summary>
    private static string? TryReadStat(string directory)
    {
        try
        {
            return File.ReadAllText(Path.Combine(directory, "stat")) is { Length: > 0 } stat ? stat : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static string[] FieldsOf(string stat) => stat[(stat.LastIndexOf(')') + 2)..].Split(' ');

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private static TimeSpan Ticks(long count) => TimeSpan.FromSeconds(count / TicksPerSecond);
}
