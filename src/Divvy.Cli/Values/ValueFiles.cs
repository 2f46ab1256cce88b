using Divvy.Commands.Output;

namespace Divvy.Cli.Values;

/// <summary>The files that <c>divvy values</c> reads.</summary>
internal static class ValueFiles
{
    /// <summary>Stands for standard input or standard output.</summary>
    public const string Standard = "-";

    /// <exception cref="CommandException">The file does not exist or cannot be opened.</exception>
    public static Stream OpenRead(string path, CommandConsole console)
    {
        try
        {
            return path == Standard ? console.OpenInput()
                : Directory.Exists(path) ? throw new IOException("it is a directory")
                : new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            var isMissing = failure is FileNotFoundException or DirectoryNotFoundException;
            throw new CommandException(
                isMissing ? ExitCode.NotFound : ExitCode.Failed, $"cannot read {path}: {failure.Message}", failure);
        }
    }

    /// <summary>Copies a pipe to a private temporary file, so that it can be read more than once.</summary>
    /// <exception cref="CommandException">The copy has failed.</exception>
    public static async Task<Stream> CopyAsync(Stream pipe, string path, CancellationToken cancel)
    {
        FileStream? copy = null;
        try
        {
            var temporary = Path.GetTempFileName();
            copy = new(temporary, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, bufferSize: 0);
            // Without a name, the values do not outlast this process, however it ends.
            File.Delete(temporary);
            await pipe.CopyToAsync(copy, cancel);
            copy.Position = 0;
            return copy;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            await (copy?.DisposeAsync() ?? default);
            throw new CommandException(
                ExitCode.Failed,
                $"cannot copy {NameOf(path)} to {Path.GetTempPath()} to check it: {failure.Message.TrimEnd('.')}."
                    + " Import a file, or set TMPDIR to a directory with enough space",
                failure);
        }
    }

    public static string NameOf(string path) => path == Standard ? "standard input" : path;
}
