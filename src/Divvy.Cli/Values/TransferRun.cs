using System.Globalization;
using System.Text.Json;
using Divvy.Cli.Admin;
using Divvy.Commands.Output;

namespace Divvy.Cli.Values;

/// <summary>What an export and an import share: retries while servers or owners are away, and progress on standard
/// error.</summary>
/// <param name="console">Where progress goes.</param>
/// <param name="verb">What has been done to the values, such as <c>Exported</c>.</param>
/// <param name="timeout">How long one step is retried.</param>
/// <param name="time">The clock.</param>
internal sealed class TransferRun(CommandConsole console, string verb, TimeSpan timeout, TimeProvider time)
    : IDisposable
{
    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestDelay = TimeSpan.FromSeconds(2);

    private readonly TimeSpan interval = TimeSpan.FromSeconds(console.IsErrorInteractive ? 0.5 : 5);
    private readonly long began = time.GetTimestamp();
    private TimeSpan reportedAt;
    private int shownLength;

    /// <summary>The values that are done.</summary>
    public long Count { get; private set; }

    public TimeSpan Elapsed => time.GetElapsedTime(began);

    /// <summary>Fails at once for a wrong address or namespace, which retries would hide.</summary>
    public static Task CheckAsync(AdminCall call, CancellationToken cancel) =>
        call.Client.GetAsync<JsonElement>(call.Path(), cancel);

    /// <summary>Such as <c>1,000 values</c>.</summary>
    public static string Values(long count) =>
        string.Create(CultureInfo.InvariantCulture, $"{count:N0} value{(count == 1 ? "" : "s")}");

    public async Task<T> RetryAsync<T>(Func<Task<T>> step, CancellationToken cancel)
    {
        var (since, delay, reported) = (time.GetTimestamp(), FirstDelay, "");
        while (true)
        {
            try
            {
                return await step();
            }
            catch (CommandException failure)
                when (failure.Code == ExitCode.Unreachable && time.GetElapsedTime(since) < timeout)
            {
                EndLine();
                if (failure.Message != reported)
                {
                    await console.Error.WriteLineAsync(
                        $"Retrying: {reported = failure.Message}", CancellationToken.None);
                }
            }
            await Task.Delay(delay, time, cancel);
            delay = 2 * delay < LongestDelay ? 2 * delay : LongestDelay;
        }
    }

    /// <param name="values">How many more are done.</param>
    /// <param name="share">The part of the run that is done, from 0 to 1; null: it is not known.</param>
    public void Advance(int values, double? share)
    {
        Count += values;
        if (Elapsed - reportedAt < interval)
            return;
        reportedAt = Elapsed;
        var percent = share is { } known ? $" ({(int)(100 * known)}%)" : "";
        var line = string.Create(
            CultureInfo.InvariantCulture, $"{verb} {Values(Count)}{percent}, {Count / Elapsed.TotalSeconds:N0}/s");
        if (!console.IsErrorInteractive)
        {
            console.Error.WriteLine(line);
            return;
        }
        console.Error.Write($"\r{line.PadRight(shownLength)}");
        shownLength = line.Length;
    }

    /// <summary>Such as <c>Exported 1,000 values in 1.2 s</c>.</summary>
    public string Summarize() =>
        string.Create(CultureInfo.InvariantCulture, $"{verb} {Values(Count)} in {Elapsed.TotalSeconds:0.0} s");

    public void Dispose() => EndLine();

    private void EndLine()
    {
        if (shownLength > 0)
            console.Error.WriteLine();
        shownLength = 0;
    }
}
