namespace Divvy.Commands.Output;

/// <summary>Writes a file so that nobody reads half of it.</summary>
internal static class WholeFile
{
    /// <param name="path">A link is followed.</param>
    /// <param name="text">The content.</param>
    /// <param name="isSecret">Only the owner may read it; otherwise a file keeps its mode.</param>
    /// <exception cref="CommandException">It cannot be written.</exception>
    public static void Write(string path, string text, bool isSecret)
    {
        try
        {
            var named = new FileInfo(path);
            var file = named.LinkTarget is null ? named : (FileInfo)named.ResolveLinkTarget(returnFinalTarget: true)!;
            file.Directory?.Create();
            var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
            if (!OperatingSystem.IsWindows() && (isSecret || file.Exists))
                options.UnixCreateMode = isSecret ? UnixFileMode.UserRead | UnixFileMode.UserWrite : file.UnixFileMode;
            var draft = $"{file.FullName}.{Path.GetRandomFileName()}";
            using (var writer = new StreamWriter(draft, options))
                writer.Write(text);
            File.Move(draft, file.FullName, overwrite: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandException(ExitCode.Failed, $"cannot write {path}: {failure.Message}", failure);
        }
    }
}
