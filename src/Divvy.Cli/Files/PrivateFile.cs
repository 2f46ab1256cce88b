using Divvy.Commands.Output;
using Divvy.Store.Disk;

namespace Divvy.Cli.Files;

/// <summary>Writes files that hold values, password hashes or details of a cluster.</summary>
internal static class PrivateFile
{
    private const string Unfinished = ".part";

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
