using Divvy.Core.Streams;
using Divvy.Kinesis.Leases.Table;
using Divvy.Simulation.World;
using Divvy.Streams.Leases;

namespace Divvy.Simulation.Streams;

/// <summary>The lease tables as one process reaches them.</summary>
internal sealed class SimLeaseTable(SimLeaseService service, SimProcess process) : ILeaseTable, IEvidenceTable
{
    public IEvidenceTable Evidence => this;

    Task<CrashEvidence> IEvidenceTable.ReadAsync(string key, CancellationToken cancellationToken) =>
        CallAsync(() => CrashEvidence.Parse(service.Leases.GetValueOrDefault(key)?.CrashEvidence), cancellationToken);

    public Task<bool> WriteAsync(string key, string worker, CrashEvidence? evidence, CancellationToken cancellationToken) =>
        CallAsync(() => service.WriteEvidence(key, worker, evidence?.ToString()), cancellationToken);

    public Task PrepareAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<IReadOnlyList<StreamLease>> ReadAllAsync(bool isConsistent, CancellationToken cancellationToken) =>
        CallAsync<IReadOnlyList<StreamLease>>(() => [.. service.Leases.Values], cancellationToken);

    public Task<StreamLease?> ReadAsync(string key, CancellationToken cancellationToken) =>
        CallAsync(() => service.Leases.GetValueOrDefault(key), cancellationToken);

    public Task<IReadOnlyDictionary<string, StreamLease?>> ReadAsync(
        IReadOnlyList<string> keys, CancellationToken cancellationToken) =>
        CallAsync<IReadOnlyDictionary<string, StreamLease?>>(() => service.Read(keys), cancellationToken);

    public async Task<LeaseAnswer> WriteAsync(LeaseWrite write, CancellationToken cancellationToken)
    {
        try
        {
            return await service.CallAsync(process, () => service.Write(write), cancellationToken).ConfigureAwait(false);
        }
        catch (SimLeaseService.ThrottledException failure)
        {
            return new LeaseAnswer(LeaseOutcome.NotWritten, null, failure);
        }
        catch (OperationCanceledException failure)
        {
            return new LeaseAnswer(LeaseOutcome.Unknown, null, failure);
        }
    }

    public Task<bool> CreateAsync(StreamLease lease, CancellationToken cancellationToken) =>
        CallAsync(() => service.Create(lease), cancellationToken);

    public Task<bool> ReplaceAsync(StreamLease present, StreamLease next, CancellationToken cancellationToken) =>
        CallAsync(() => service.Replace(present, next), cancellationToken);

    public Task MarkAsync(string key, long streamEpoch, CancellationToken cancellationToken) =>
        CallAsync(() => service.Mark(key, streamEpoch), cancellationToken);

    public Task MarkLatestAsync(string key, long timeMs, CancellationToken cancellationToken) =>
        CallAsync(() => service.MarkLatest(key, timeMs), cancellationToken);

    public Task MarkSourceAsync(string key, string source, CancellationToken cancellationToken) =>
        CallAsync(() => service.MarkSource(key, source), cancellationToken);

    public Task DeleteAsync(StreamLease lease, CancellationToken cancellationToken) =>
        CallAsync(() => service.Delete(lease), cancellationToken);

    public Task<IReadOnlyList<WorkerBeat>> ReadBeatsAsync(CancellationToken cancellationToken) =>
        CallAsync(service.Beats, cancellationToken);

    public Task<IReadOnlyList<string>> ReadKclWorkersAsync(CancellationToken cancellationToken) =>
        CallAsync<IReadOnlyList<string>>(static () => [], cancellationToken);

    public Task<bool> BeatAsync(WorkerBeat beat, bool isFirst, CancellationToken cancellationToken) =>
        CallAsync(() => service.Beat(beat, isFirst), cancellationToken);

    public Task ForgetAsync(WorkerBeat beat, CancellationToken cancellationToken) =>
        CallAsync(() => service.Forget(beat), cancellationToken);

    private async Task<T> CallAsync<T>(Func<T> work, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(2), process.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        try
        {
            return await service.CallAsync(process, work, either.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is SimLeaseService.ThrottledException or OperationCanceledException)
        {
            throw new LeaseStoreException("the simulated table did not answer", failure);
        }
    }
}
