using Divvy.Core.Streams;

namespace Divvy.Kinesis.Leases.Table;

/// <summary>The table that leases are kept in, and the small one beside it by which workers know of each other. Each
/// call is one attempt. Thread-safe.</summary>
internal interface ILeaseTable
{
    /// <summary>Null: the table keeps no evidence of crashes.</summary>
    IEvidenceTable? Evidence => null;

    /// <summary>Creates what is missing and waits until it can be used.</summary>
    Task PrepareAsync(CancellationToken cancellationToken);

    /// <summary>All leases.</summary>
    /// <param name="isConsistent">As they are now, at twice the price; otherwise they may be a moment old.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<IReadOnlyList<StreamLease>> ReadAllAsync(bool isConsistent, CancellationToken cancellationToken);

    /// <summary>One lease as it is now; null: there is none.</summary>
    Task<StreamLease?> ReadAsync(string key, CancellationToken cancellationToken);

    /// <summary>Some leases as they are now, by key. A null: there is none; a key that is missing: it was not read,
    /// because the service had too much to do.</summary>
    /// <param name="keys">Any number, each once.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<IReadOnlyDictionary<string, StreamLease?>> ReadAsync(
        IReadOnlyList<string> keys, CancellationToken cancellationToken);

    /// <summary>Makes a conditional write. Failures are answers, not exceptions.</summary>
    Task<LeaseAnswer> WriteAsync(LeaseWrite write, CancellationToken cancellationToken);

    /// <summary>Creates a lease unless there is one of this key. Returns whether it has.</summary>
    Task<bool> CreateAsync(StreamLease lease, CancellationToken cancellationToken);

    /// <summary>Puts another lease in the place of one, if nobody has written it since. False: somebody has.</summary>
    Task<bool> ReplaceAsync(StreamLease present, StreamLease next, CancellationToken cancellationToken);

    /// <summary>Notes in a lease that does not say it when its stream was created. Disturbs no other write.</summary>
    Task MarkAsync(string key, long streamEpoch, CancellationToken cancellationToken);

    /// <summary>Sets <see cref="StreamLease.LatestMs"/> in a lease that has none. Disturbs no other write.</summary>
    Task MarkLatestAsync(string key, long timeMs, CancellationToken cancellationToken);

    /// <summary>Sets <see cref="StreamLease.Source"/> in a lease that has none. Disturbs no other write.</summary>
    Task MarkSourceAsync(string key, string source, CancellationToken cancellationToken);

    /// <summary>Deletes a lease if nobody has written it since.</summary>
    Task DeleteAsync(StreamLease lease, CancellationToken cancellationToken);

    /// <summary>All beats; may be a moment old.</summary>
    Task<IReadOnlyList<WorkerBeat>> ReadBeatsAsync(CancellationToken cancellationToken);

    /// <summary>The workers of KCL 3 that have reported their metrics lately, and look for leases that are
    /// assigned to them.</summary>
    Task<IReadOnlyList<string>> ReadKclWorkersAsync(CancellationToken cancellationToken);

    /// <summary>Writes a beat. False: another process has the worker's id.</summary>
    /// <param name="beat">The beat.</param>
    /// <param name="isFirst">Whether it takes over the id from whatever process had it.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<bool> BeatAsync(WorkerBeat beat, bool isFirst, CancellationToken cancellationToken);

    /// <summary>Deletes a worker's beat if it is still this one's.</summary>
    Task ForgetAsync(WorkerBeat beat, CancellationToken cancellationToken);
}
