using System.Globalization;
using System.Text;
using Divvy.Cli.Admin;
using Divvy.Cli.Files;
using Divvy.Commands.Output;
using Divvy.Commands.Processes;

namespace Divvy.Cli.Values;

/// <summary><c>divvy values export</c>: follows the server's cursor through the hash space, one page in memory.
/// </summary>
internal static class ValueExport
{
    private const int BufferLength = 32 << 10;
    private const int HashDigits = 16;

    public static async Task RunAsync(AdminCall call, string path, TimeSpan timeout, CancellationToken cancel)
    {
        await TransferRun.CheckAsync(call, cancel);
        var run = new TransferRun(call.Console, "Exported", timeout, TimeProvider.System);
        if (path == ValueFiles.Standard)
        {
            try
            {
                await WriteAsync(call, run, call.Console.Output, cancel);
            }
            catch (IOException failure)
            {
                throw new CommandException(ExitCode.Failed, $"cannot write the export: {failure.Message}", failure);
            }
            await call.Console.Error.WriteLineAsync($"{run.Summarize()}.");
            return;
        }
        // So that Ctrl+C removes the unfinished file.
        using var stop = new StopSignal(isSupervised: false, cancel);
        await PrivateFile.CreateAsync(path, async file =>
        {
            await using var writer = new StreamWriter(file, new UTF8Encoding(false), BufferLength, leaveOpen: true);
            await WriteAsync(call, run, writer, stop.Token);
        });
        call.Say(new { File = path, Values = run.Count }, $"{run.Summarize()} to {path}.");
    }

    private static async Task WriteAsync(AdminCall call, TransferRun run, TextWriter writer, CancellationToken cancel)
    {
        var (client, isAscii, from) = (new ValueClient(call), ValueLine.NeedsAscii(writer), default(string));
        using (run)
        {
            do
            {
                var page = await run.RetryAsync(() => client.ExportAsync(from, cancel), cancel);
                foreach (var value in page.Values)
                    writer.Write($"{ValueLine.Format(value, isAscii)}\n");
                from = page.Next;
                run.Advance(page.Values.Count, from is null ? 1 : ShareBefore(from));
            }
            while (from is not null);
        }
    }

    /// <summary>Hashes are uniform, and a cursor begins with one.</summary>
    private static double? ShareBefore(string cursor) => cursor.Length >= HashDigits && ulong.TryParse(
        cursor.AsSpan(0, HashDigits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var hash)
        ? hash / (double)ulong.MaxValue
        : null;
}
