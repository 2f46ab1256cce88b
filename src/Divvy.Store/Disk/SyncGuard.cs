using Microsoft.Win32.SafeHandles;

namespace Divvy.Store.Disk;

/// <summary>Makes a failed sync final: every later sync through the same guard fails without reaching the disk. The
/// directories of a member share one, so a failed sync of a snapshot stops the log as well. Thread-safe.</summary>
internal sealed class SyncGuard
{
    private DiskException? failure;

    public void SyncFile(SafeFileHandle file, string path) => Run((file, path), static at =>
        DiskSync.SyncFile(at.file, at.path));

    public void SyncDirectory(string path) => Run(path, DiskSync.SyncDirectory);

    private void Run<T>(T target, Action<T> sync)
    {
        if (Volatile.Read(ref failure) is { } first)
            throw new DiskException(first.Message, first);
        try
        {
            sync(target);
        }
        catch (DiskException failed)
        {
            Interlocked.CompareExchange(ref failure, failed, null);
            throw;
        }
    }
}
