using System.Diagnostics;
using Divvy.Consensus.Raft;
using Divvy.Rpc;
using Divvy.Store.Disk;
using Divvy.Store.Metrics;
using Divvy.Store.Replication;
using Divvy.Store.Snapshots;
using Microsoft.Extensions.Logging;

namespace Divvy.Store.Node;

/// <summary>Writes the snapshots of a member, when the log has grown long, an operator wants one, or another member is
/// too far behind, and reads those that a leader sends. A store in memory has none.</summary>
internal sealed class SnapshotUpkeep(
    SnapshotFolder? folder,
    ulong clusterId,
    GuardedState state,
    Replica replica,
    MemberOptions options,
    ILogger logger)
{
    /// <summary>Writing more could outlast the time that a process has to stop.</summary>
    private const long MaxBytesAtStop = 128 << 20;

    // Not disposed: it holds no resource, and who waits for it when the member stops is still to be told so.
    private readonly SemaphoreSlim writing = new(1, 1);
    private long bytes = folder?.Newest() is { } newest ? folder.SizeOf(newest.Name) : 0;
    private volatile bool stopping;

    /// <summary>The member's time of the last backup, in ticks; -1: there has been none.</summary>
    private long backupTicks = -1;

    /// <summary>How long ago it has sent a whole snapshot to a client; null: not since its start.</summary>
    public TimeSpan? BackupAge =>
        Volatile.Read(ref backupTicks) is >= 0 and var ticks ? replica.Now - TimeSpan.FromTicks(ticks) : null;

    public void NoteBackup() => Volatile.Write(ref backupTicks, replica.Now.Ticks);

    /// <summary>The snapshot that is written because the log has grown long.</summary>
    public SideWork Regular { get; } = new(replica.RunsInline);

    /// <summary>Bytes of the newest snapshot and of the log since; null: the store is in memory.</summary>
    public long? AllocatedBytes => folder is null ? null : Interlocked.Read(ref bytes) + replica.BytesSinceSnapshot;

    /// <summary>The log is as long as the snapshot: a start reads at most twice the state, and snapshots are at most
    /// half of what is written (Ongaro: Consensus: bridging theory and practice, 2014, section 5.1.2).</summary>
    private bool IsDue => folder is not null
        && replica.BytesSinceSnapshot >= Math.Max(options.SnapshotBytes, Interlocked.Read(ref bytes));

    /// <summary>Replaying a log takes several times as long as loading a snapshot of its size.</summary>
    private bool IsWorthItAtStop => options.SnapshotsAtStop && !replica.IsStopped && replica.DiskProblem is null
        && Regular.Run.IsCompleted && AllocatedBytes <= MaxBytesAtStop
        && replica.BytesSinceSnapshot >= Math.Max(options.SnapshotBytes, Interlocked.Read(ref bytes)) / 16;

    public void WriteWhenDue()
    {
        if (IsDue)
            Regular.Begin(WriteQuietlyAsync);
    }

    /// <summary>Writes a snapshot and lets go of the log before it.
    /// <exception cref="DiskException">The disk failed, or is full; what was there is still
    /// there.</exception></summary>
    public async Task DefragmentAsync()
    {
        if (folder is null)
            return;
        var began = Stopwatch.GetTimestamp();
        options.Metrics.Backend.DefragmentStarted();
        try
        {
            await WriteAsync().ConfigureAwait(false);
        }
        finally
        {
            options.Metrics.Backend.DefragmentEnded(Stopwatch.GetElapsedTime(began));
        }
    }

    /// <summary>A snapshot of this moment, for an operator or another member.
    /// <exception cref="RpcException">The store is in memory.</exception></summary>
    public async Task<(Snapshot Snapshot, ISnapshotSource Source)> OpenAsync()
    {
        var (snapshot, content) = await OpenNewAsync().ConfigureAwait(false);
        return (snapshot, new SnapshotStream(content, options.Metrics.Backend));
    }

    /// <summary>Reads a snapshot that a leader sent.
    /// <exception cref="IOException">It cannot be read, or is not what was announced; says why.</exception></summary>
    public ReceivedSnapshot Load(Snapshot expected, string path)
    {
        replica.Points.BeforeOpenSnapshot.Hit();
        var (head, loaded) = SnapshotFile.Load(folder!.Disk, Path.GetFileName(path), options.WatchLimits);
        replica.Points.AfterOpenSnapshot.Hit();
        if (head.ClusterId == clusterId && head.Snapshot.Last == expected.Last)
            return new ReceivedSnapshot(path, loaded);
        throw new IOException(
            $"{path} is the snapshot of cluster {head.ClusterId:x} at {head.Snapshot.Last}, where that of cluster"
            + $" {clusterId:x} at {expected.Last} was announced");
    }

    /// <summary>A leader's snapshot has become the newest.</summary>
    public void Installed(EntryId last) =>
        Interlocked.Exchange(ref bytes, folder!.SizeOf(SnapshotFolder.NameOf(last)));

    /// <summary>Waits for the one that is being written; who comes later is told that the member has
    /// stopped.</summary>
    public async ValueTask StopAsync()
    {
        if (IsWorthItAtStop)
            await WriteQuietlyAsync().ConfigureAwait(false);
        stopping = true;
        await writing.WaitAsync().ConfigureAwait(false);
        writing.Release();
    }

    private async Task WriteQuietlyAsync()
    {
        try
        {
            await WriteAsync().ConfigureAwait(false);
        }
        catch (RpcException) when (stopping)
        {
            // Its turn came too late.
        }
        catch (IOException failure)
        {
            // The log still holds everything; the next poll tries again.
            logger.LogSnapshotFailed(failure.Message);
        }
    }

    private async Task WriteAsync()
    {
        var (_, content) = await OpenNewAsync().ConfigureAwait(false);
        await content.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Writes a snapshot and opens it before the next one can replace it.</summary>
    private async Task<(Snapshot Snapshot, Stream Content)> OpenNewAsync()
    {
        if (folder is null)
        {
            throw new RpcException(
                RpcStatusCode.FailedPrecondition, "a store in memory has no snapshots: give it a data directory");
        }

        await writing.WaitAsync().ConfigureAwait(false);
        try
        {
            if (stopping)
                throw ReplicaErrors.Stopped();
            return await Task.Run(() => Write(folder)).ConfigureAwait(false);
        }
        finally
        {
            writing.Release();
        }
    }

    private (Snapshot Snapshot, Stream Content) Write(SnapshotFolder folder)
    {
        var began = Stopwatch.GetTimestamp();
        StateCapture capture;
        lock (state.Gate)
            capture = new StateCapture(clusterId, state.Machine);
        var snapshot = capture.Head.Snapshot;
        var (name, size) = SnapshotWriter.Write(folder, capture, UnderLock, options.Instruments);
        options.Metrics.Snapshots.Saved(Stopwatch.GetElapsedTime(began));
        Interlocked.Exchange(ref bytes, size);
        // Opened before the log hears of it: a snapshot that a leader sends may take its place at any time.
        var content = folder.Disk.OpenRead(name);
        replica.SnapshotWritten(snapshot.Last, name);
        return (snapshot, content);
    }

    private void UnderLock(Action action)
    {
        lock (state.Gate)
            action();
    }

    /// <summary>A snapshot that somebody reads, and how long that takes.</summary>
    private sealed class SnapshotStream(Stream file, BackendMetrics metrics) : ISnapshotSource
    {
        private readonly long began = Stopwatch.GetTimestamp();

        public ValueTask<Stream> OpenAsync(CancellationToken cancellationToken) => ValueTask.FromResult(file);

        public async ValueTask DisposeAsync()
        {
            metrics.Streamed(Stopwatch.GetElapsedTime(began));
            await file.DisposeAsync().ConfigureAwait(false);
        }
    }
}
