using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Streams;

namespace Divvy.Cli.Streams.Resharding;

/// <summary><c>divvy stream merge</c>.</summary>
internal static class MergeCommand
{
    private const int MaxCount = 5_000;

    public static Command Create(StreamVerb verb)
    {
        var count = TypedOption.Number("--count", 1, 1, MaxCount, "How many pairs of shards to merge.");
        return verb.Create(
            "merge", "Merge pairs of adjacent open shards.", [count], async (call, cancel) =>
            {
                var pairs = await Reshard.RunAsync(
                    call,
                    call.Parsed.GetValue(count),
                    "pairs of adjacent open shards",
                    MergeChoice.Choose,
                    pair => (
                        pair.Left.Id,
                        token => call.Client.MergeShardsAsync(call.Stream, pair.Left.Id, pair.Right.Id, token),
                        $"Merged {pair.Left.Id} and {pair.Right.Id}"),
                    cancel);
                call.Say(
                    new { call.Stream, Merged = pairs.Select(pair => new[] { pair.Left.Id, pair.Right.Id }) },
                    $"Completed {pairs.Count} shard merges");
                return ExitCode.Ok;
            });
    }
}
