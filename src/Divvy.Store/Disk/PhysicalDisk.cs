using Microsoft.Win32.SafeHandles;

namespace Divvy.Store.Disk;

/// <summary>A directory of the file system, held by one process at a time: a second one is rejected by the file
/// <c>lock</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PhysicalDisk : IDisk
{
    /// <summary>What Unix always allows. Without it, Windows cannot rename or delete a file that is open.</summary>
    internal const FileShare Sharing = FileShare.ReadWrite | FileShare.Delete;

    private const string LockName = "lock";
    private const int WindowsSharingViolation = unchecked((int)0x8007_0020);

    /// <summary>How long a rename on Windows waits for a reader, such as a virus scanner, to close the file.</summary>
    private static readonly TimeSpan renameWithin = TimeSpan.FromSeconds(2);

    private readonly FileStream held;
    private readonly SyncGuard guard;
    private bool hidesWrites;

    /// <summary>Takes a directory, making it when it is missing.
    /// <exception cref="DiskException">It cannot be made or written, or another process holds it.</exception></summary>
    public PhysicalDisk(string folder)
        : this(folder, null)
    {
    }

    /// <summary>After a failed sync, both this directory and its <paramref name="sibling"/> reject syncs.</summary>
    internal PhysicalDisk(string folder, PhysicalDisk? sibling)
    {
        (Place, guard) = (Path.GetFullPath(folder), sibling?.guard ?? new SyncGuard());
        Try($"create the directory {Place}", () => MakeDirectory(Path.TrimEndingDirectorySeparator(Place)));
        // The previous process may have stopped between a rename and its sync.
        SyncFolder();
        var path = PathOf(LockName);
        try
        {
            held = new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException failure) when (IsLocked(failure))
        {
            throw new DiskException(
                $"cannot lock {path}: another process uses this directory: {failure.Message}", failure)
            {
                IsInUse = true,
            };
        }
        catch (Exception failure) when (IsDiskError(failure))
        {
            throw new DiskException($"cannot open {path} for writing: {failure.Message}", failure);
        }
    }

    public string Place { get; }

    public IReadOnlyList<string> List() => Try<IReadOnlyList<string>>($"list {Place}", () =>
    [
        .. Directory.EnumerateFiles(Place).Select(path => Path.GetFileName(path))
            .Where(name => name != LockName && !name.EndsWith(UnwatchedFiles.Suffix, StringComparison.Ordinal))
            .Order(StringComparer.Ordinal),
    ]);

    public IDiskFile Open(string name) => Try(
        $"open {PathOf(name)}",
        () => OpenFile(name, FileMode.Open));

    public Stream OpenRead(string name) => Try(
        $"open {PathOf(name)}",
        () => new FileStream(PathOf(name), FileMode.Open, FileAccess.Read, Sharing));

    public IDiskFile Create(string name, long size) => Try($"create {PathOf(name)} of {size} bytes", () =>
    {
        var file = OpenFile(name, FileMode.Create);
        try
        {
            file.FillWithZeros(size);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    });

    public void Rename(string from, string to) =>
        Try($"rename {PathOf(from)} to {to}", () => Move(PathOf(from), PathOf(to)));

    public void Delete(string name) => Try($"delete {PathOf(name)}", () =>
    {
        var path = PathOf(name);
        // Windows may list a deleted file until its last reader closes it, and rejects a second deletion meanwhile.
        if (OperatingSystem.IsWindows() && File.Exists(path))
            Move(path, path = PathOf($"{Guid.NewGuid():n}.deleted"));
        File.Delete(path);
    });

    public void SyncFolder() => guard.SyncDirectory(Place);

    public void Dispose() => held.Dispose();

    /// <summary>From now on, files are opened as <see cref="UnwatchedFiles"/> where that works.</summary>
    internal void HideWrites() => Try($"prepare {Place}", () =>
    {
        foreach (var leftover in Directory.GetFiles(Place, $"*{UnwatchedFiles.Suffix}"))
            File.Delete(leftover);
        hidesWrites = UnwatchedFiles.WorkIn(Place);
    });

    internal static void Try(string what, Action action) => Try(what, () =>
    {
        action();
        return true;
    });

    internal static T Try<T>(string what, Func<T> action)
    {
        try
        {
            return action();
        }
        catch (Exception failure) when (IsDiskError(failure))
        {
            throw new DiskException($"cannot {what}: {failure.Message}", failure);
        }
    }

    /// <summary>The paths of the files in a directory; none if it is missing. <see cref="Directory.Exists"/> would also
    /// take a directory that cannot be read for a missing one.</summary>
    internal static string[] FilesIn(string directory) => Try($"list {directory}", () =>
    {
        try
        {
            return Directory.GetFiles(directory);
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
    });

    /// <summary>.NET reports a file that exceeds the size limit (EFBIG) as a bad argument.</summary>
    private static bool IsDiskError(Exception failure) =>
        failure is (IOException or UnauthorizedAccessException or ArgumentOutOfRangeException) and not DiskException;

    /// <summary>On Unix, the code is EWOULDBLOCK.</summary>
    private static bool IsLocked(IOException failure) => failure.HResult
        == (OperatingSystem.IsWindows() ? WindowsSharingViolation : OperatingSystem.IsLinux() ? 11 : 35);

    private static void MakeDirectory(string path)
    {
        if (Directory.Exists(path) || Path.GetDirectoryName(path) is not { } parent)
            return;
        MakeDirectory(parent);
        Directory.CreateDirectory(path);
        // Windows lets users create directories in parents that they cannot flush, such as the root of a drive.
        if (!OperatingSystem.IsWindows())
            DiskSync.SyncDirectory(parent);
    }

    private static void Move(string from, string to)
    {
        if (!OperatingSystem.IsWindows() || !SpinWait.SpinUntil(TryMove, renameWithin))
            File.Move(from, to, overwrite: true);

        bool TryMove()
        {
            try
            {
                File.Move(from, to, overwrite: true);
                return true;
            }
            catch (Exception busy) when (busy is UnauthorizedAccessException or { HResult: WindowsSharingViolation })
            {
                return false;
            }
        }
    }

    private string PathOf(string name) => Path.Combine(Place, name);

    private PhysicalFile OpenFile(string name, FileMode mode)
    {
        var path = PathOf(name);
        var handle = File.OpenHandle(path, mode, FileAccess.ReadWrite, Sharing);
        return new PhysicalFile(name, path, hidesWrites ? UnwatchedFiles.Reopen(handle, path) : handle, guard);
    }

    private sealed class PhysicalFile(string name, string path, SafeFileHandle handle, SyncGuard guard) : IDiskFile
    {
        private const int ZerosPerSync = 4 << 20;

        /// <summary>Linux caches a large write in pages as large, and then goes through all blocks of such a page for
        /// every small write and sync.</summary>
        private const int ZerosPerWrite = 32 << 10;

        public string Name => name;

        public long Length => Try($"read the size of {path}", () => RandomAccess.GetLength(handle));

        public int Read(long offset, Span<byte> buffer)
        {
            var total = 0;
            try
            {
                while (total < buffer.Length
                    && RandomAccess.Read(handle, buffer[total..], offset + total) is > 0 and var read)
                    total += read;
                return total;
            }
            catch (Exception failure) when (IsDiskError(failure))
            {
                throw new DiskException($"cannot read at {offset + total} of {path}: {failure.Message}", failure);
            }
        }

        public void Write(long offset, ReadOnlySpan<byte> data)
        {
            try
            {
                RandomAccess.Write(handle, data, offset);
            }
            catch (Exception failure) when (IsDiskError(failure))
            {
                throw new DiskException(
                    $"cannot write {data.Length} bytes at {offset} of {path}: {failure.Message}", failure);
            }
        }

        public void SetLength(long length) =>
            Try($"resize {path} to {length}", () => RandomAccess.SetLength(handle, length));

        public void Flush() => guard.SyncFile(handle, path);

        /// <summary>Really written, not only reserved: a synchronisation of a block that was never written also has
        /// to write the
        /// file system's own records.</summary>
        public void FillWithZeros(long size)
        {
            var zeros = new byte[(int)Math.Min(size, ZerosPerWrite)];
            for (var at = 0L; at < size; at += zeros.Length)
            {
                Write(at, zeros.AsSpan(0, (int)Math.Min(zeros.Length, size - at)));
                // Piece by piece: a synchronisation of the log beside this must not wait for all of it.
                if ((at + zeros.Length) % ZerosPerSync == 0 || at + zeros.Length >= size)
                    Flush();
            }
        }

        public void Dispose() => handle.Dispose();
    }
}
