using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;
using Divvy.Records;

namespace Divvy.Cli.Values;

/// <summary><c>divvy values import</c>: one batch at a time, so that later lines overwrite earlier ones.</summary>
internal sealed class ValueImport(AdminCall call, TransferRun run)
{
    /// <summary>A batch ends when it has this many bytes. With one more value it is still below the server's limit.
    /// </summary>
    private const int BatchBytes = 1 << 20;

    private readonly ValueClient client = new(call);
    private readonly Queue<ValueView> projectionRecords = [];
    private long expired;

    public static async Task RunAsync(AdminCall call, string path, TimeSpan timeout, CancellationToken cancel)
    {
        await using var file = ValueFiles.OpenRead(path, call.Console);
        await TransferRun.CheckAsync(call, cancel);
        var name = ValueFiles.NameOf(path);
        var (total, samples) = file.CanSeek ? Validate(file, name) : (null, []);
        var run = new TransferRun(call.Console, "Imported", timeout, TimeProvider.System);
        var import = new ValueImport(call, run);
        try
        {
            using (run)
            {
                await import.CheckAsync(samples, cancel);
                await import.SendAllAsync(new ValueFileReader(file, name), total, cancel);
            }
        }
        catch (CommandException failure) when (failure.Code == ExitCode.Usage && run.Count > 0)
        {
            // This exit code would promise that nothing was changed.
            throw new CommandException(
                ExitCode.Failed, $"{failure.Message}. {TransferRun.Values(run.Count)} had been imported", failure);
        }
        var skipped = import.expired == 0 ? "" : $", and skipped {TransferRun.Values(import.expired)} that had expired";
        call.Say(new { Values = run.Count, Expired = import.expired }, $"{run.Summarize()}{skipped}.");
    }

    /// <summary>Reads the whole file first, so that an invalid line changes nothing. Returns the number of values, and
    /// those that an owner would reject if it rejected any: the largest one, and a timer or message if there is one.
    /// </summary>
    private static (long? Count, List<Sample> Samples) Validate(Stream file, string name)
    {
        var (reader, start, count) = (new ValueFileReader(file, name), file.Position, 0L);
        Sample? largest = null;
        Sample? latest = null;
        for (; reader.Read() is { } value; count++)
        {
            if (HasExpired(value))
                continue;
            if (value.Bytes.Length > (largest?.Value.Bytes.Length ?? 0))
                largest = new(value, reader.Line);
            // The expiry of a value that is due lies beyond that of all others.
            if (value.Bytes.Length > 0 && value.ExpiresMs > (latest?.Value.ExpiresMs ?? 0))
                latest = new(value, reader.Line);
        }
        file.Position = start;
        return (count, [.. new[] { largest, latest }.OfType<Sample>().Distinct()]);
    }

    private static bool HasExpired(ValueView value) =>
        value.ExpiresMs != 0 && value.ExpiresMs <= DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    private async Task CheckAsync(List<Sample> samples, CancellationToken cancel)
    {
        foreach (var (value, line) in samples)
        {
            try
            {
                await run.RetryAsync(() => client.CheckAsync(new([value]), cancel), cancel);
            }
            catch (CommandException failure) when (failure.Code != ExitCode.Denied)
            {
                throw new CommandException(
                    failure.Code,
                    $"cannot import line {line}: {failure.Message.TrimEnd('.')}. Nothing was imported",
                    failure);
            }
        }
    }

    private async Task SendAllAsync(ValueFileReader reader, long? total, CancellationToken cancel)
    {
        while (ReadBatch(reader) is ({ Count: > 0 } values, var firstLine))
        {
            var line = run.Count == 0 ? (long?)null : firstLine;
            try
            {
                await run.RetryAsync(() => client.ImportAsync(new(values), line, cancel), cancel);
            }
            catch (CommandException failure) when (failure.Code != ExitCode.Denied || run.Count > 0)
            {
                throw new CommandException(
                    failure.Code,
                    $"failed to import lines {firstLine} to {reader.Line}: {failure.Message.TrimEnd('.')}. Some of"
                        + $" them might have been imported, after {TransferRun.Values(run.Count)} from earlier lines."
                        + " Fix the cause and run the import again",
                    failure);
            }
            run.Advance(values.Count, (double)(run.Count + values.Count + expired) / total);
        }
    }

    private (List<ValueView> Values, long FirstLine) ReadBatch(ValueFileReader reader)
    {
        var (values, bytes, firstLine) = (new List<ValueView>(), 0, 0L);
        while (values.Count < ValueBatch.MaxValues && bytes < BatchBytes && ReadNext(reader) is { } value)
        {
            if (HasExpired(value))
            {
                expired++;
                continue;
            }
            firstLine = values.Count == 0 ? reader.Line : firstLine;
            values.Add(value);
            // A character has at most three bytes in UTF-8.
            bytes += value.Bytes.Length + 3 * (value.Key.Length + value.Name.Length);
        }
        return (values, firstLine);
    }

    /// <summary>The records of projections come last. With them the cluster takes over the targets, and deletes the
    /// rows of entities that it lacks.</summary>
    private ValueView? ReadNext(ValueFileReader reader)
    {
        while (reader.Read() is { } value)
        {
            if (value.Key != FillRecord.Key)
                return value;
            projectionRecords.Enqueue(value);
        }
        return projectionRecords.TryDequeue(out var record) ? record : null;
    }

    private sealed record Sample(ValueView Value, long Line);
}
