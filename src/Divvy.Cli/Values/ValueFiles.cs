using Divvy.Commands.Output;
using Divvy.Store.Disk;

namespace Divvy.Cli.Values;

/// <summary>The files that <c>divvy values</c> reads and writes.</summary>
internal static class ValueFiles
{
    /// <summary>Stands for standard input or standard output.</summary>
    public const string Standard = "-";

    private const string Unfinished = ".part";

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

    /// <summary>Creates a file that only its owner can read. It gets its name when it is complete and on disk.
    /// </summary>
    /// <exception cref="CommandException">The file exists or cannot be written.</exception>
    public static async Task CreateAsync(string path, Func<Stream, Task> write)
    {
        if (Path.Exists(path))
            throw new CommandException(ExitCode.Conflict, $"{path} exists and is not overwritten");
        var (part, isCreated) = ($"{path}.{Environment.ProcessId}{Unfinished}", false);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        try
        {
            await using (var file = new FileStream(part, options))
            {
                isCreated = true;
                await write(file);
                DiskSync.SyncFile(file.SafeFileHandle, part);
            }
            // Without overwrite, .NET replaces a failed rename by a copy, which is not synced.
            File.Move(part, path, overwrite: !File.Exists(path));
            DiskSync.SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandException(ExitCode.Failed, $"cannot write {path}: {failure.Message}", failure);
        }
        finally
        {
            if (isCreated)
                File.Delete(part);
        }
    }
}
