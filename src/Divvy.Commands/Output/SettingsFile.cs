namespace Divvy.Commands.Output;

/// <summary>Writes a small file in place, so that its owner, its mode, and links and mounts of it stay.</summary>
internal static class SettingsFile
{
    /// <param name="path">Its folder is made.</param>
    /// <param name="text">The content.</param>
    /// <param name="isSecret">Only the owner may read a file that is new.</param>
    /// <exception cref="CommandException">It cannot be written.</exception>
    public static void Write(string path, string text, bool isSecret)
    {
        try
        {
            new FileInfo(path).Directory?.Create();
            var options = new FileStreamOptions { Mode = FileMode.OpenOrCreate, Access = FileAccess.Write };
            if (isSecret && !OperatingSystem.IsWindows())
                options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            using var file = new FileStream(path, options);
            file.Write(System.Text.Encoding.UTF8.GetBytes(text));
            file.SetLength(file.Position);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandException(ExitCode.Failed, $"cannot write {path}: {failure.Message}", failure);
        }
    }
}
