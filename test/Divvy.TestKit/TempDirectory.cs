namespace Divvy.TestKit;

/// <summary>A fresh directory under the system's temporary one, removed on disposal.</summary>
public sealed class TempDirectory : IDisposable
{
    public TempDirectory(string name = "test") => Path = Directory.CreateTempSubdirectory($"divvy-{name}-").FullName;

    public string Path { get; }

    public string File(string name) => System.IO.Path.Combine(Path, name);

    /// <summary>Copies a data directory in it, also one that is in use.</summary>
    public void Copy(string from, string to)
    {
        Directory.CreateDirectory(File(to));
        foreach (var entry in new DirectoryInfo(File(from)).EnumerateFileSystemInfos())
        {
            if (entry is DirectoryInfo)
                Copy($"{from}/{entry.Name}", $"{to}/{entry.Name}");
            else if (entry.Name != "lock")
                System.IO.File.Copy(entry.FullName, File($"{to}/{entry.Name}"));
        }
    }

    public void Dispose()
    {
        try
        {
            Directory.Delete(Path, recursive: true);
        }
        catch (IOException)
        {
            // A killed process may still be closing a file in it; the system cleans its temporary directory.
        }
    }
}
