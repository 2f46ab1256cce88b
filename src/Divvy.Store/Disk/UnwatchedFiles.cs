using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Divvy.Store.Disk;

/// <summary>Hides the writes to a file from .NET's file watchers on Linux.</summary>
/// <remarks>An application watches everything below its content root for changes of its configuration, and would be
/// woken for each write of the log. Its watcher ignores a file that was opened under a name that is gone
/// (<c>IN_EXCL_UNLINK</c>). So a file gets a second name, is opened under it, and loses it again.</remarks>
internal static partial class UnwatchedFiles
{
    /// <summary>Ends the second name. A crash can leave such a name behind.</summary>
    public const string Suffix = ".unwatched";

    /// <summary>Whether the system is Linux, and the file system is known to treat hard links as one file.</summary>
    public static bool WorkIn(string directory) => OperatingSystem.IsLinux() && new DriveInfo(directory).DriveFormat
        is "ext2" or "ext3" or "ext4" or "xfs" or "btrfs" or "zfs" or "tmpfs" or "overlay";

    /// <summary>Replaces the handle of a file. It keeps the handle if the file cannot get a second name.</summary>
    public static SafeFileHandle Reopen(SafeFileHandle handle, string path)
    {
        var secondPath = path + Suffix;
        if (Link(path, secondPath) != 0)
            return handle;
        using (handle)
        {
            try
            {
                return File.OpenHandle(secondPath, FileMode.Open, FileAccess.ReadWrite, PhysicalDisk.Sharing);
            }
            finally
            {
                _ = Unlink(secondPath);
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "link", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Link(string existing, string added);

    [LibraryImport("libc", EntryPoint = "unlink", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Unlink(string path);
}
