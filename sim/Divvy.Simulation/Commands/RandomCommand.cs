using System.CommandLine;
using Divvy.Simulation.Runs;

namespace Divvy.Simulation.Commands;

/// <summary><c>divvy-sim random</c>: seeds from a random start, shared evenly among all workloads.</summary>
internal static class RandomCommand
{
    private const int MaxCount = 10_000_000;

    public static Command Create()
    {
        var count = new Argument<int>("count") { Description = "How many seeds.", DefaultValueFactory = static _ => 2_000 };
        var start = new Option<uint?>("--start") { Description = "The first seed, to repeat a run. Default: random." };
        var jobs = SeedsCommand.Jobs();
        var command = new Command("random", "Run seeds from a random start over all workloads; print the start.")
        {
            count, start, jobs,
        };
        count.Validators.Add(static result =>
        {
            if (result.Tokens is [var given] && !(int.TryParse(given.Value, out var value) && value is > 0 and <= MaxCount))
                result.AddError($"{given.Value}: the number of seeds must be from 1 to {MaxCount}");
        });
        command.SetAction((parsed, cancellationToken) => RunAsync(
            parsed.GetValue(start) ?? (uint)Random.Shared.Next(), parsed.GetValue(count), parsed.GetValue(jobs),
            cancellationToken));
        return command;
    }

    private static async Task<int> RunAsync(ulong start, int count, int jobs, CancellationToken cancellationToken)
    {
        Console.WriteLine($"start {start}; to repeat this run: divvy-sim random {count} --start {start}");
        var workloads = Enum.GetValues<WorkloadKind>();
        List<SeedEntry> seeds = [];
        foreach (var share in Enumerable.Range(0, count).GroupBy(offset => workloads[offset * workloads.Length / count]))
        {
            Console.WriteLine($"divvy-sim seeds {start + (ulong)share.First()}..{start + (ulong)share.Last()}"
                + $" --workload {share.Key.ToString().ToLowerInvariant()}");
            seeds.AddRange(share.Select(offset => new SeedEntry(start + (ulong)offset, share.Key)));
        }

        // In one batch, so that each worker compiles the simulator only once.
        return await new SeedBatch([], jobs, keepGoing: true).RunAsync(seeds, cancellationToken).ConfigureAwait(false);
    }
}
