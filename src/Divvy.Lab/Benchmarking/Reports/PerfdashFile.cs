using System.Text.Json;
using Divvy.Commands.Output;

namespace Divvy.Lab.Benchmarking.Reports;

/// <summary><c>--report-perfdash</c>: a result as the file that Kubernetes' perfdash collects.</summary>
internal static class PerfdashFile
{
    /// <summary>Makes the folder: before the load, which is not to be run in vain.</summary>
    public static string Folder(CommandConsole console)
    {
        var folder = console.Variable("ARTIFACTS") is { Length: > 0 } named ? named : "_artifacts";
        return CommandException.Writing(
            $"--report-perfdash cannot write to '{folder}'", () => Directory.CreateDirectory(folder).FullName);
    }

    /// <returns>The file's path.</returns>
    public static string Write(string folder, string operation, BenchResult result)
    {
        var item = new
        {
            data = new { Perc50 = Milliseconds(50), Perc90 = Milliseconds(90), Perc99 = Milliseconds(99) },
            labels = new { Operation = operation.ToUpperInvariant() },
            unit = "ms",
        };
        var path = Path.Combine(folder, $"EtcdAPI_benchmark_{operation}_{DateTime.UtcNow:s}Z.json");
        File.WriteAllText(path, JsonSerializer.Serialize(new { version = "v1", dataItems = new[] { item } }));
        return path;

        double Milliseconds(double percent) =>
            Math.Round((result.Summary.Quantile(percent) ?? result.Summary.Slowest) * 1000, 4);
    }
}
