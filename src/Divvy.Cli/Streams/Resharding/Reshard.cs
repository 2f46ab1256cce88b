using Divvy.Commands.Output;
using Divvy.Commands.Streams;
using Divvy.Core.Streams;
using Divvy.Streams.Kinesis;

namespace Divvy.Cli.Streams.Resharding;

/// <summary>Changes the shards of a stream one after the other: the service takes the next change when the last is
/// done.</summary>
internal static class Reshard
{
    /// <summary>Between two calls: an account may split, or merge, five times a second.</summary>
    private static readonly TimeSpan pause = TimeSpan.FromMilliseconds(220);

    /// <summary>Makes as many changes as are wanted, and waits until the stream serves again.</summary>
    /// <param name="call">The command.</param>
    /// <param name="wanted">How many.</param>
    /// <param name="what">What a change needs, for people.</param>
    /// <param name="choose">Finds what to change.</param>
    /// <param name="change">A shard that it closes, how to ask the service for it, and what to say then.</param>
    /// <param name="cancel">Ends it.</param>
    /// <exception cref="CommandException">There is not enough to change, or a change was refused.</exception>
    public static async Task<IReadOnlyList<T>> RunAsync<T>(
        StreamCall call,
        int wanted,
        string what,
        Func<IReadOnlyList<StreamShard>, int, IReadOnlyList<T>> choose,
        Func<T, (string Shard, Func<CancellationToken, Task> Ask, string Done)> change,
        CancellationToken cancel)
    {
        var chosen = choose(await call.Client.ListShardsAsync(call.Stream, cancel), wanted);
        if (chosen.Count < wanted)
        {
            throw new CommandException(
                ExitCode.Failed, $"stream '{call.Stream}' has {chosen.Count} {what}: ask for that many");
        }
        foreach (var (shard, ask, done) in chosen.Select(change))
        {
            await call.UntilAsync(
                token => TryAsync(call, shard, ask, token),
                pause,
                $"shard {shard} of stream '{call.Stream}' could not be changed within "
                    + $"{call.Timeout.TotalSeconds:0.###} s, because of other changes: increase --timeout",
                cancel);
            call.Note(done);
            await Task.Delay(pause, cancel);
        }
        await call.WaitUntilActiveAsync(cancel);
        return chosen;
    }

    /// <summary>Makes one change, or returns false: the stream is being changed, or too many changes were asked for.
    /// </summary>
    private static async Task<bool> TryAsync(
        StreamCall call, string shard, Func<CancellationToken, Task> change, CancellationToken cancellationToken)
    {
        try
        {
            await change(cancellationToken);
            return true;
        }
        catch (KinesisException failure) when (IsBusy(failure))
        {
            return false;
        }
        catch (KinesisException failure) when (failure.ErrorType == "InvalidArgumentException")
        {
            // Perhaps it was done, and the answer to an earlier try was lost.
            var shards = await call.Client.ListShardsAsync(call.Stream, cancellationToken);
            if (shards.Any(known => known.Id == shard && known.IsClosed))
                return true;
            throw;
        }
    }

    private static bool IsBusy(KinesisException failure) =>
        failure is ThroughputExceededException || failure.ErrorType == "ResourceInUseException";
}
