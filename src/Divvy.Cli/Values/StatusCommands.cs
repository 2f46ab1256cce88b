using System.CommandLine;
using System.Globalization;
using Divvy.Access.Text;
using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Monitoring;

namespace Divvy.Cli.Values;

/// <summary><c>divvy entities status</c> and <c>exceptions</c>. They read what the instances have reported.</summary>
internal static class StatusCommands
{
    public static Command Status(AdminVerb verb) => verb.InNamespace(
        "status", "Count unfinished work by cause, and show the rates of methods.", [], async (call, cancel) =>
            call.Console.Write(call.Format, await new EntityApi(call).GetStatusAsync(cancel), Print));

    public static Command Exceptions(AdminVerb verb) => verb.InNamespace(
        "exceptions", "Show the recent exceptions of turns and effects.", [], async (call, cancel) =>
            call.Console.Write(call.Format, await new EntityApi(call).GetExceptionsAsync(cancel), Print));

    public static TextTable TableOf(IEnumerable<WorkView> work) =>
        new TextTable("STATE", "COUNT", "KIND", "CLASS", "METHOD", "CAUSE", "OLDEST").AddAll(
            work, one => [one.State, one.Count, one.Kind, one.Class, one.Method, one.Cause, TimeOf(one.Oldest)]);

    private static void Print(TextWriter writer, EntitiesView view)
    {
        if (view.WhyIncomplete is { } reason)
            writer.WriteLine(SafeText.Visible($"The counts are incomplete: {reason}."));
        if (view.Paused is { } paused)
            writer.WriteLine($"The {paused} of this namespace are paused.");
        if (view.KeySpaceSeconds is { } seconds)
            writer.WriteLine($"The space for idempotency keys {EntityCheck.DescribeKeySpace(seconds)}.");
        if (view is { Work.Count: 0, WhyIncomplete: null })
            writer.WriteLine("Nothing is parked, waiting or overdue.");
        if (view.Work.Count > 0)
            TableOf(view.Work).WriteTo(writer);
        TextTable[] more =
        [
            new TextTable("METHOD", "RUNS IN 10 S", "ERRORS", "P50 MS", "P99 MS", "RUNNING").AddAll(view.Methods, one =>
                [$"{one.Class}.{one.Method}", one.Runs, one.Errors, Round(one.P50Ms), Round(one.P99Ms), one.Running]),
            // A timer that waits for a retry is in no count, and its run soon leaves the rates.
            new TextTable("FAILED METHOD", "EXCEPTION", "COUNT", "LAST").AddAll(
                view.Failures, one => [$"{one.Class}.{one.Method}", one.Type, one.Count, TimeOf(one.Last)]),
            new TextTable("PROJECTION", "BACKLOG", "OLDEST", "PROBLEM").AddAll(
                view.Projections, one => [one.Name, one.Backlog, TimeOf(one.Oldest), one.Rejection ?? one.Failure]),
            new TextTable("SOURCE", "PARTITION", "OFFSET", "BACKLOG", "PROBLEM", "SINCE").AddAll(view.Partitions, one =>
                [one.Source, one.Partition, one.Offset, one.Backlog, one.Problem, TimeOf(one.Since)]),
        ];
        foreach (var table in more.Where(table => !table.IsEmpty))
        {
            writer.WriteLine();
            table.WriteTo(writer);
        }
    }

    private static void Print(TextWriter writer, List<ExceptionView> all)
    {
        if (all.Count == 0)
            writer.WriteLine("No exception has been reported. A restart of all processes forgets them.");
        foreach (var one in all)
        {
            string[] lines =
            [
                $"{one.Class}.{one.Method}: {one.Type}, count {one.Count}, last at {TimeOf(one.Last)}",
                $"  Key '{one.Key}' at {one.Instance}{(one.TraceId is "" ? "" : $", trace {one.TraceId}")}",
                $"  {one.Message}",
                .. one.StackTrace.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries)
                    .Select(line => $"  {line}"),
            ];
            foreach (var line in lines)
                writer.WriteLine(SafeText.Visible(line));
        }
    }

    private static string? Round(double? milliseconds) => milliseconds?.ToString("0.##", CultureInfo.InvariantCulture);

    private static string? TimeOf(DateTimeOffset? time) => ValueText.Expiry(time?.ToUnixTimeMilliseconds() ?? 0);
}
