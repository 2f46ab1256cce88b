using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Streams;
using Divvy.Streams.Kinesis;

namespace Divvy.Cli.Streams;

/// <summary><c>divvy stream create</c> and <c>delete</c>.</summary>
internal static class LifecycleCommand
{
    private const int MaxShards = 10_000;

    public static Command Create(StreamVerb verb)
    {
        var shards = TypedOption.Number("--shards", 20, 1, MaxShards, "The number of shards.");
        return verb.Create("create", "Create a stream and wait until it is active.", [shards], async (call, cancel) =>
        {
            await call.Client.CreateStreamAsync(call.Stream, call.Parsed.GetValue(shards), cancel);
            var summary = await call.WaitUntilActiveAsync(cancel);
            call.Say(summary, $"Created stream {summary.Name}: {summary.OpenShards} shards, ACTIVE");
            return ExitCode.Ok;
        });
    }

    public static Command Delete(StreamVerb verb) => verb.Create(
        "delete", "Remove a stream with all its records.", [], async (call, cancel) =>
        {
            await call.Client.DeleteStreamAsync(call.Stream, cancel);
            await call.UntilAsync(
                token => IsGoneAsync(call, token),
                StreamCall.Probe,
                $"stream '{call.Stream}' is still there after {call.Timeout.TotalSeconds:0.###} s: check again later",
                cancel);
            call.Say(new { call.Stream }, $"Deleted stream {call.Stream}");
            return ExitCode.Ok;
        });

    private static async Task<bool> IsGoneAsync(StreamCall call, CancellationToken cancellationToken)
    {
        try
        {
            await call.Client.DescribeStreamAsync(call.Stream, cancellationToken);
            return false;
        }
        catch (StreamNotFoundException)
        {
            return true;
        }
    }
}
