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

    public static string NameOf(string path) => path == Standard ? "standard input" : path;
}
