using Divvy.Consensus.Mvcc.Watching;
using Divvy.Consensus.State;
using Divvy.Store.Bolt;
using Divvy.Store.Disk;
using Divvy.Store.Recovery.EtcdSnapshots;
using Divvy.Store.Snapshots;

namespace Divvy.Store.Recovery;

/// <summary>Reads snapshots of this store or of etcd, and converts them for etcd.</summary>
internal static class Backups
{
    private const int BufferBytes = 1 << 20;

    /// <exception cref="SnapshotDamagedException">It is not as it was written.</exception>
    /// <exception cref="DiskException">It cannot be opened, or it cannot be verified and that is not skipped.
    /// </exception>
    public static (SnapshotHead Head, StateMachine State) Load(
        string path, WatchLimits limits, Action<double>? progress, bool skipsHashCheck = false)
    {
        using var file = new SourceFile(path);
        if (!BoltReader.Recognizes(file))
            return KeptSnapshot.Load(path, limits, progress);
        var loaded = EtcdSnapshotReader.Load(file.Name, file, limits, progress);
        return skipsHashCheck || EtcdSnapshotReader.HasChecksum(file) ? loaded : throw new DiskException(
            $"{file.Name} has no SHA-256 at its end, so damage to it cannot be detected. If it is a copy from etcd's"
            + " data directory, pass --skip-hash-check. Otherwise, save it again from etcd.");
    }

    /// <summary>Whether <see cref="Load"/> detects damage to this file.</summary>
    public static bool CanVerify(string path)
    {
        using var file = new SourceFile(path);
        return !BoltReader.Recognizes(file) || EtcdSnapshotReader.HasChecksum(file);
    }

    /// <summary>Writes a snapshot for etcd, with the sessions ended as in a restore. The file gets its name only when
    /// it is complete, and only its owner can read it.</summary>
    /// <exception cref="IOException">The source is damaged, or the target exists or cannot be written.</exception>
    /// <exception cref="ArgumentException">A password is missing, or is for nobody.</exception>
    public static (long Revision, long Keys) Export(
        string source,
        string target,
        IReadOnlyDictionary<string, string> passwords,
        Action<double>? progress,
        bool skipsHashCheck = false)
    {
        if (Path.Exists(target))
            throw new DiskException($"{target} exists: backups are not overwritten");
        var (_, state) = Load(source, new(), share => progress?.Invoke(share / 2), skipsHashCheck);
        var users = EtcdSnapshotWriter.UsersOf(state.Auth, passwords);
        RestoreFence.Apply(state.Mvcc, bumpRevision: 0);
        state.Mvcc.DissolveTables();
        var part = $"{target}.part";
        var options = new FileStreamOptions
        {
            Mode = FileMode.Create,
            Access = FileAccess.ReadWrite,
            Share = FileShare.None,
            BufferSize = BufferBytes,
        };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        try
        {
            using (var file = new FileStream(part, options))
            {
                EtcdSnapshotWriter.Write(state, users, file, share => progress?.Invoke((1 + share) / 2));
                file.Flush();
                DiskSync.SyncFile(file.SafeFileHandle, part);
            }
            // Without overwrite, .NET replaces a failed rename by a copy, which is not synced.
            File.Move(part, target, overwrite: !File.Exists(target));
            DiskSync.SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(target))!);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (File.Exists(part))
                File.Delete(part);
            throw new DiskException($"cannot write {target}: {failure.Message}", failure);
        }
        return (state.Mvcc.Revision, state.Mvcc.Statistics().Keys);
    }
}
