using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Streams;

namespace Divvy.Cli.Streams.Resharding;

/// <summary><c>divvy stream split</c>.</summary>
internal static class SplitCommand
{
    private const int MaxCount = 10_000;

    public static Command Create(StreamVerb verb)
    {
        var count = TypedOption.Number("--count", 10, 1, MaxCount, "How many shards to split.");
        return verb.Create(
            "split", "Split open shards in the middle, the widest first.", [count], async (call, cancel) =>
            {
                var chosen = await Reshard.RunAsync(
                    call,
                    call.Parsed.GetValue(count),
                    "shards that can be split",
                    SplitChoice.Choose,
                    shard => (
                        shard.Id,
                        token => call.Client.SplitShardAsync(
                            call.Stream, shard.Id, SplitChoice.Middle(shard.HashKeys), token),
                        $"Split {shard.Id} at {SplitChoice.Middle(shard.HashKeys)}"),
                    cancel);
                call.Say(
                    new { call.Stream, Split = chosen.Select(shard => shard.Id) },
                    $"Completed {chosen.Count} shard splits");
                return ExitCode.Ok;
            });
    }
}
