using System.Collections.Concurrent;
using Divvy.Core.Streams;
using Divvy.Streams.Core;
using Divvy.Streams.Kinesis;
using Divvy.Streams.Leases;
using Microsoft.Extensions.Logging;

namespace Divvy.Kinesis.Leases;

/// <summary>Looks at streams and their leases together, and notices when a stream was deleted and made again under its
/// name. What tells the two apart is <see cref="FormerStream"/>'s business, what is done about it the lease store's.
/// It also reports the leases that their store has lost (<see cref="LeaseHistory"/>). Thread-safe.</summary>
/// <remarks>The time of a stream's creation is asked for with DescribeStreamSummary, of which an account has twenty a
/// second: so it is kept for a while, but never when leases are created by it.</remarks>
/// <param name="source">Where streams are asked for.</param>
/// <param name="action">What is done about one that was made again.</param>
/// <param name="application">The application, for messages.</param>
/// <param name="epochAge">For how long the time of creation is kept, or longer with many streams.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed partial class StreamWatcher(
    IShardSource source,
    RecreatedStreamAction action,
    string application,
    TimeSpan epochAge,
    TimeProvider time,
    ILogger logger)
{
    /// <summary>For how long a listing of shards may be older than what a reader has been told.</summary>
    private static readonly TimeSpan listingLag = TimeSpan.FromSeconds(2);

    /// <summary>With many streams, a worker uses at most a quarter of the account's descriptions.</summary>
    private static readonly TimeSpan describePace = TimeSpan.FromMilliseconds(200);

    private readonly ConcurrentDictionary<string, (long? Epoch, long AskedAt)> epochs = new(StringComparer.Ordinal);

    /// <summary>The streams that were seen with leases.</summary>
    private readonly ConcurrentDictionary<string, bool> begun = new(StringComparer.Ordinal);

    private readonly ConcurrentDictionary<StreamIdentity, LeaseHistory> histories = new();
    private readonly Lock gate = new();
    private DateTimeOffset? firstLook;

    /// <inheritdoc cref="StreamLook.InitialMs"/>
    public DateTimeOffset? InitialTimestamp { get; init; }

    /// <summary>When the stream was created, as far as is known without asking.</summary>
    public long? EpochOf(string stream) => epochs.GetValueOrDefault(stream).Epoch;

    /// <summary>Looks at a stream and its leases.</summary>
    /// <param name="stream">Which.</param>
    /// <param name="keys">The keys of the application's streams.</param>
    /// <param name="read">Reads all leases of the application as they are now.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="LeaseStoreException">It was made again, and the application is told to refuse that.</exception>
    public async Task<StreamLook> LookAsync(
        StreamIdentity stream,
        LeaseKeys keys,
        Func<CancellationToken, Task<IReadOnlyList<StreamLease>>> read,
        CancellationToken cancellationToken)
    {
        var (look, isCertain) = await CompareAsync(stream, keys, read, cancellationToken).ConfigureAwait(false);
        if (look.Former.Count > 0 && !isCertain)
        {
            await Task.Delay(listingLag, time, cancellationToken).ConfigureAwait(false);
            (look, _) = await CompareAsync(stream, keys, read, cancellationToken).ConfigureAwait(false);
        }

        look = look with { Lost = ReportLosses(stream, look) };
        var former = look.Leases.Count == 0 && look.Shards.Count > 0 ? look.Predecessors : look.Former.Count;
        if (former == 0)
            return look;
        if (action == RecreatedStreamAction.Refuse)
        {
            throw new LeaseStoreException(
                $"stream {stream.Name} was deleted and re-created since application {application} read it:"
                + $" {former} of its leases belong to the former stream, so nothing is read. Delete"
                + " them, or set RecreatedStream to BeginAnew to read the new stream from its oldest record");
        }

        LogMadeAgain(stream.Name, former, application);
        return look;
    }

    /// <summary>Two workers with different streams can both find an application without leases, and choose plain keys.
    /// The one that finds the other's leases under them must not go on.</summary>
    /// <exception cref="LeaseStoreException">A plain key belongs to another stream.</exception>
    public void RequireOwnKeys(LeaseKeys keys, IReadOnlyList<StreamLease> leases)
    {
        if (leases.FirstOrDefault(keys.IsTaken) is not { } taken)
            return;
        throw new LeaseStoreException(
            $"application {application}: another worker has just created lease {taken.Key} for stream {taken.Source}."
            + " Restart this worker, or give it its own ApplicationName");
    }

    /// <summary>Whether the stream was made again since it was looked at.</summary>
    public async Task<bool> HasChangedAsync(string stream, StreamLook look, CancellationToken cancellationToken) =>
        await EpochAsync(stream, TimeSpan.Zero, cancellationToken).ConfigureAwait(false) != look.Epoch;

    private async Task<(StreamLook Look, bool IsCertain)> CompareAsync(
        StreamIdentity stream,
        LeaseKeys keys,
        Func<CancellationToken, Task<IReadOnlyList<StreamLease>>> read,
        CancellationToken cancellationToken)
    {
        // In this order: when the time of creation is still the same afterwards (HasChangedAsync), the shards are of
        // that stream; and of a shard that came from one with a lease that lease is seen.
        var age = TimeSpan.FromTicks(Math.Max(epochAge.Ticks, describePace.Ticks * (keys.Streams.Count - 1)));
        var epoch = await EpochAsync(stream.Name, age, cancellationToken).ConfigureAwait(false);
        var listedAt = time.GetUtcNow();
        var shards = await source.ListShardsAsync(stream.Name, cancellationToken).ConfigureAwait(false);
        var all = await read(cancellationToken).ConfigureAwait(false);
        RequireOwnKeys(keys, all);
        var leases = all.Where(lease => keys.StreamOf(lease.Key) == stream).ToList();
        var former = FormerStream.Find(shards, leases, epoch);
        var clockOffset = (source as IKinesisClient)?.ClockOffset ?? TimeSpan.Zero;
        if (leases.Count > 0)
            begun[stream.Name] = true;
        // A stream that appears later must not lose what was written before this worker found it.
        var start = begun.ContainsKey(stream.Name) ? listedAt : FirstLook(listedAt);
        var atMs = (start + clockOffset).ToUnixTimeMilliseconds();
        var look = new StreamLook(shards, leases, epoch, former.Leases)
        {
            AtMs = atMs,
            InitialMs = InitialTimestamp?.ToUnixTimeMilliseconds(),
            Predecessors = all.Count(lease => keys.IsOfPredecessor(stream, lease)),
        };
        return (look, former.IsCertain);
    }

    private IReadOnlyList<StreamLease> ReportLosses(StreamIdentity stream, StreamLook look)
    {
        var history = histories.GetValueOrDefault(stream, LeaseHistory.Empty).After(look);
        histories[stream] = history;
        if (history.Lost.Count > 0)
            LogLost(history.Lost.Count, application, stream.Name);
        if (history.Older > 0)
            LogOlder(history.Older, application, stream.Name);
        return history.Lost;
    }

    private DateTimeOffset FirstLook(DateTimeOffset now)
    {
        lock (gate)
            return firstLook ??= now;
    }

    private async Task<long?> EpochAsync(string stream, TimeSpan age, CancellationToken cancellationToken)
    {
        var isKnown = epochs.TryGetValue(stream, out var known);
        if (isKnown && time.GetElapsedTime(known.AskedAt) < age)
            return known.Epoch;
        var epoch = known.Epoch;
        try
        {
            var created = await source.GetCreationTimeAsync(stream, cancellationToken).ConfigureAwait(false);
            epoch = created?.ToUnixTimeSeconds() ?? epoch;
        }
        catch (KinesisException failure) when (StartRetries.IsDenied(failure))
        {
            // Without it a stream that was made again is still noticed by contradictions, if it had been resharded.
            // After a failure that passes, such a guess could end leases that another worker has just created.
            if (!isKnown)
                LogNoEpoch(stream, failure.Message);
        }

        epochs[stream] = (epoch, time.GetTimestamp());
        return epoch;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Stream {Stream} was deleted and re-created: {Count} leases of application {Application} belong to"
            + " the former one; the new one is read from its oldest record")]
    private partial void LogMadeAgain(string stream, int count, string application);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Count} leases of application {Application} for stream {Stream} were deleted or lost. They are"
            + " created again so that no record is skipped, and records may be processed twice")]
    private partial void LogLost(int count, string application, string stream);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Count} leases of application {Application} for stream {Stream} are older than this worker has seen"
            + " them, so they were restored or replaced. The records after their checkpoints are processed again")]
    private partial void LogOlder(int count, string application, string stream);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The creation time of stream {Stream} is unknown (kinesis:DescribeStreamSummary), so it may not be"
            + " noticed when it is deleted and re-created: {Failure}")]
    private partial void LogNoEpoch(string stream, string failure);
}
