using System.CommandLine;
using System.Globalization;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Streams;
using Divvy.Commands.Streams.Leases;
using Divvy.Streams.Kinesis;

namespace Divvy.Cli.Streams.Leases;

/// <summary><c>divvy stream view-dist</c>, <c>analyze</c> and <c>export</c>: one look at the leases each.</summary>
internal static class LookCommands
{
    private static readonly TimeSpan listingLimit = TimeSpan.FromSeconds(5);

    public static Command ViewDistribution(LeaseVerb verb) => verb.Create(
        "view-dist",
        "Show every lease: owner, counter, checkpoint, parents.",
        [],
        async (call, read, _) =>
        {
            var leases = LeaseDistribution.Of(await read());
            if (call.Format == OutputFormat.Json)
            {
                call.Console.WriteJson(leases.All.Select(LeaseItem.Of));
                return ExitCode.Ok;
            }
            LeaseText.Distribution(leases).WriteTo(call.Console.Output);
            foreach (var worker in leases.Workers)
                call.Note($"{worker.Worker}: {worker.Count} leases");
            return ExitCode.Ok;
        });

    public static Command Analyze(LeaseVerb verb) =>
        Analyze(verb, new CapOptions("Check that no worker holds more leases than this."));

    private static Command Analyze(LeaseVerb verb, CapOptions caps) => verb.Create(
        "analyze",
        "Check how evenly the unfinished leases are distributed; exit code 1 if one has no owner, an open "
            + "shard has no reader, or a worker is above the given cap.",
        [caps.Max, caps.EvenShare],
        async (call, read, stop) =>
        {
            var leases = LeaseDistribution.Of(await read());
            var unread = await UnreadAsync(call, leases, stop);
            var cap = call.Parsed.GetValue(caps.Max) is { } max
                ? CapAnalysis.Of(leases, max, call.Parsed.GetValue(caps.EvenShare))
                : null;
            call.Say(
                new
                {
                    Total = leases.Unfinished.Count,
                    leases.Assigned,
                    Workers = leases.Workers.Select(worker => new
                    {
                        worker.Worker,
                        Leases = worker.Count,
                        Deviation = worker.Count - leases.Ideal,
                        Verdict = leases.Judge(worker),
                    }),
                    leases.Ideal,
                    leases.Mean,
                    leases.StandardDeviation,
                    CoefficientOfVariation = leases.Variation,
                    Verdict = leases.JudgeVariation(),
                    leases.Parents,
                    leases.Children,
                    Unread = unread,
                    Cap = cap,
                },
                [
                    .. LeaseText.Analyze(leases),
                    .. cap?.Describe() ?? [],
                    .. unread.Count == 0 ? [] : new[] { LeaseText.Unread(unread) },
                ]);
            var isAboveCap = cap is { Above.Count: > 0 };
            return leases.Unassigned.Any() || unread.Count > 0 || isAboveCap ? ExitCode.Failed : ExitCode.Ok;
        });

    public static Command Export(LeaseVerb verb)
    {
        var folder = TypedOption.Text("--directory", ".", "DIR", "The directory to write the file to.");
        return verb.Create(
            "export",
            "Write every lease to lease-data-<timestamp>.json.",
            [folder],
            async (call, read, _) =>
            {
                var items = LeaseDistribution.Of(await read()).All.Select(LeaseItem.Of).ToList();
                var stamp = DateTime.UtcNow.ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);
                var path = Path.Combine(call.Parsed.GetRequiredValue(folder), $"lease-data-{stamp}.json");
                var size = CommandException.Writing($"cannot write {path}", () =>
                {
                    CommandConsole.WriteJson(path, items);
                    return new FileInfo(path).Length;
                });
                call.Say(
                    new { Path = path, Items = items.Count, Bytes = size },
                    $"Exported {items.Count} leases to {path} ({size} bytes)");
                return ExitCode.Ok;
            });
    }

    /// <summary>An application that has not begun leaves nothing out. Without an answer of the stream's service the
    /// leases are judged by themselves.</summary>
    private static async Task<IReadOnlyList<string>> UnreadAsync(
        StreamCall call, LeaseDistribution leases, CancellationToken cancellationToken)
    {
        if (leases.All.Count == 0)
            return [];
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(listingLimit);
        try
        {
            var shards = await call.Client.ListShardsAsync(call.Stream, limit.Token);
            return UnreadShards.Find(call.Stream, shards, leases.All);
        }
        catch (Exception failure) when (failure is KinesisException
            || (failure is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            call.Note($"Not compared with the stream's shards: {failure.Message}");
            return [];
        }
    }
}
