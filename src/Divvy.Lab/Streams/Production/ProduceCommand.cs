using System.CommandLine;
using System.Globalization;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Streams;

namespace Divvy.Lab.Streams.Production;

/// <summary><c>divvy stream produce</c>.</summary>
internal static class ProduceCommand
{
    private const int MaxBatch = 500;
    private const int MaxRate = 1_000_000;
    private static readonly TimeSpan progressEach = TimeSpan.FromSeconds(5);

    public static Command Create(StreamVerb verb)
    {
        var keys = TypedOption.Number("--keys", 200, 1, 10_000_000, "Partition keys: shard-key-0 to shard-key-<N-1>.");
        var batch = TypedOption.Number(
            "--batch", 50, 1, MaxBatch, "The maximum records per call; never more than the number of keys.");
        var pause = TypedOption.Duration(
            "--pause", new Duration(TimeSpan.FromMilliseconds(100)), "The time between calls. --rate overrides it.");
        var rate = TypedOption.OptionalNumber("--rate", 1, MaxRate, "Records per second.");
        var count = TypedOption.OptionalNumber("--count", 1, int.MaxValue, "Stop after this many records.");
        var duration = TypedOption.OptionalDuration("--duration", "Stop after this long.");
        var seed = new Option<int?>("--seed") { Description = "Reproduces the same events.", HelpName = "N" };
        return verb.Create(
            "produce",
            "Write JSON events, numbered per partition key, until Ctrl-C or a limit. A batch whose response was "
                + "lost is written again: its records are then in the stream twice.",
            [rate, keys, count, duration, batch, pause, seed],
            async (call, stop) =>
            {
                var size = Math.Min(call.Parsed.GetValue(batch), call.Parsed.GetValue(keys));
                var gap = call.Parsed.GetValue(pause).Value;
                if (call.Parsed.GetValue(rate) is { } perSecond)
                    (size, gap) = ProduceSettings.ForRate(perSecond, size);
                var settings = new ProduceSettings(
                    size, gap, call.Parsed.GetValue(count), call.Parsed.GetValue(duration)?.Value);
                var random = call.Parsed.GetValue(seed) is { } given ? new Random(given) : new Random();
                var run = random.Next(0x1000000).ToString("x6", CultureInfo.InvariantCulture);
                var events = new EventSource(run, call.Parsed.GetValue(keys), random);
                var producer = new Producer(call.Client.PutRecordsAsync, call.Stream, run, events, TimeProvider.System);
                await call.WaitUntilActiveAsync(stop);
                var report = await producer.RunAsync(settings, Progress(call.Console.Error), stop);
                call.Say(report, Sentence("Produced", report));
                return ExitCode.Ok;
            });
    }

    private static Action<ProduceReport> Progress(TextWriter writer)
    {
        var next = progressEach.TotalSeconds;
        return report =>
        {
            if (report.Seconds < next)
                return;
            next = report.Seconds + progressEach.TotalSeconds;
            writer.WriteLine(Sentence("produced so far:", report));
        };
    }

    private static string Sentence(string verb, ProduceReport report) => string.Create(
        CultureInfo.InvariantCulture,
        $"{verb} {report.Records} records in {report.Batches} batches to {report.Stream}, "
        + $"{report.Seconds:0.0} s, {report.PerSecond:0.0} records/s, run {report.Run}");
}
