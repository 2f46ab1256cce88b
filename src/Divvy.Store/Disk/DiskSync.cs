using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Divvy.Store.Disk;

/// <summary>The only code that makes files and directories durable. It calls the operating system directly, because
/// the flush methods of .NET 10 return normally when <c>fsync</c> fails.
/// <para>Never retry a failed sync: the kernel may have marked the unwritten pages clean, so a second call would
/// succeed without writing them.</para></summary>
internal static partial class DiskSync
{
    private const int OpenReadOnly = 0;
    private const int Interrupted = 4;
    private const int MacFullSync = 51;
    private const int MacNotSupported = 45;
    private const int WindowsInvalidFunction = 1;

    /// <summary>FILE_FLAG_BACKUP_SEMANTICS, which Windows requires to open a directory.</summary>
    private const FileOptions WindowsDirectory = (FileOptions)0x0200_0000;

    /// <summary>Looks the functions up in the whole process, as a C program does. A lookup in libc itself would bypass
    /// preloaded libraries, such as those that inject faults.</summary>
    static DiskSync() => NativeLibrary.SetDllImportResolver(
        typeof(DiskSync).Assembly,
        static (name, _, _) => name == "libc" && OperatingSystem.IsLinux() ? NativeLibrary.GetMainProgramHandle() : 0);

    /// <exception cref="DiskException">The content may not be durable.</exception>
    public static void SyncFile(SafeFileHandle file, string path) => Check(Sync(file, isDataOnly: true), path);

    /// <summary>Makes the creations, renames and deletions in a directory durable.</summary>
    /// <exception cref="DiskException">They may not be durable.</exception>
    public static void SyncDirectory(string path)
    {
        using var directory = OpenDirectory(path);
        var error = Sync(directory, isDataOnly: false);
        // Network shares cannot flush a directory; their server commits each name change itself.
        if (!(OperatingSystem.IsWindows() && error == WindowsInvalidFunction))
            Check(error, $"the directory {path}");
    }

    private static void Check(int error, string what)
    {
        if (error != 0)
            throw new DiskException($"cannot synchronise {what}: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    /// <summary>Returns the system's error code, or 0.</summary>
    /// <param name="file">A file or a directory.</param>
    /// <param name="isDataOnly">The content and the size suffice. On Linux, that saves writing the file's times.
    /// </param>
    private static int Sync(SafeFileHandle file, bool isDataOnly)
    {
        if (OperatingSystem.IsWindows())
            return FlushFileBuffers(file) ? 0 : Marshal.GetLastPInvokeError();
        int error;
        do
        {
            // On macOS, fsync leaves the data in the drive's cache; it is the fallback for file systems without more.
            error = OperatingSystem.IsMacOS() && ErrorOf(Fcntl(file, MacFullSync)) is var full and not MacNotSupported
                ? full
                : ErrorOf(isDataOnly && OperatingSystem.IsLinux() ? Fdatasync(file) : Fsync(file));
        }
        while (error == Interrupted);
        return error;

        static int ErrorOf(int result) => result == -1 ? Marshal.GetLastPInvokeError() : 0;
    }

    private static SafeFileHandle OpenDirectory(string path) => PhysicalDisk.Try($"open the directory {path}", () =>
        OperatingSystem.IsWindows()
            ? File.OpenHandle(path, FileMode.Open, FileAccess.Write, PhysicalDisk.Sharing, WindowsDirectory)
        : Open(path, OpenReadOnly) is >= 0 and var descriptor ? new SafeFileHandle(descriptor, ownsHandle: true)
        : throw new IOException(Marshal.GetLastPInvokeErrorMessage()));

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Fsync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int Fdatasync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Fcntl(SafeFileHandle file, int command);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool FlushFileBuffers(SafeFileHandle file);
}
