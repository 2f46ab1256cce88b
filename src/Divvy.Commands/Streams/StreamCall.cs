using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Streams.Kinesis;

namespace Divvy.Commands.Streams;

/// <summary>One use of a command to a stream: what was typed, whom to ask, and how to show the answer.</summary>
internal sealed record StreamCall(
    IKinesisClient Client,
    CommandConsole Console,
    ParseResult Parsed,
    OutputFormat Format,
    string Stream,
    TimeSpan Timeout)
    : CommandCall(Console, Parsed, Format)
{
    /// <summary>Between two looks at a stream that changes: a whole account has twenty a second.</summary>
    public static readonly TimeSpan Probe = TimeSpan.FromMilliseconds(250);

    /// <summary>Waits until the stream's shards can be read, written and changed.</summary>
    /// <exception cref="CommandException">They cannot within the time limit.</exception>
    public async Task<StreamSummary> WaitUntilActiveAsync(CancellationToken cancellationToken)
    {
        StreamSummary? summary = null;
        await UntilAsync(
            async token => (summary = await Client.DescribeStreamAsync(Stream, token)).Status == StreamStatus.Active,
            Probe,
            $"stream '{Stream}' was not ACTIVE within {Timeout.TotalSeconds:0.###} s: increase --timeout",
            cancellationToken);
        return summary!;
    }

    /// <summary>Tries again and again until something is so.</summary>
    /// <exception cref="CommandException">It is not within the time limit; with this message.</exception>
    public async Task UntilAsync(
        Func<CancellationToken, Task<bool>> isSo, TimeSpan pause, string late, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Timeout);
        try
        {
            while (!await isSo(limit.Token))
                await Task.Delay(pause, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new CommandException(ExitCode.Failed, late);
        }
    }
}
