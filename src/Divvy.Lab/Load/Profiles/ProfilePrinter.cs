using Divvy.Access.Text;
using Divvy.Commands.Output;

namespace Divvy.Lab.Load.Profiles;

/// <summary>Prints the summary of a run for people.</summary>
internal static class ProfilePrinter
{
    public static void Print(TextWriter writer, ProfileReport report)
    {
        var (profile, all) = (report.Profile, report.Overall);
        writer.WriteLine(
            $"{profile.Name}: {all.Count} requests in {report.Elapsed.TotalSeconds:0.0} s"
            + $" ({all.Count / report.Elapsed.TotalSeconds:0} per second), {report.ErrorRate:P1} failed,"
            + $" {report.CacheHitRate:P1} from the gateway's cache");
        foreach (var (cause, count) in report.Causes)
            writer.WriteLine($"  failed, {SafeText.Visible(cause)}: {count}");
        var table = new TextTable("REQUESTS", "COUNT", "AVG MS", "P50 MS", "P95 MS", "P99 MS");
        Add("all", all);
        if (report.Streams.Count > 1)
        {
            foreach (var (name, latencies) in report.Streams)
                Add(name, latencies);
        }
        table.WriteTo(writer);
        writer.WriteLine();
        new TextTable("KEY", "COUNT", "SHARE")
            .AddAll(report.TopKeys, key => [key.Key, key.Count, $"{(double)key.Count / Math.Max(1, all.Count):P1}"])
            .WriteTo(writer);
        writer.WriteLine();
        foreach (var limit in report.Limits)
            writer.WriteLine(limit);

        void Add(string name, LatencySummary latencies) => table.Add(
            name, latencies.Count, latencies.AverageMs, latencies.P50Ms, latencies.P95Ms, latencies.P99Ms);
    }
}
