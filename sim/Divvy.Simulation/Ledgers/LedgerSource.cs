using Divvy.Entities;
using Divvy.Simulation.Nodes;

namespace Divvy.Simulation.Ledgers;

/// <summary>The records of the stream once more, as a source with one partition that Divvy assigns and checkpoints. Its
/// offsets have gaps, and its reads break off.</summary>
internal sealed class LedgerSource(NodeRun run, LedgerProcess process, LedgerBook book) : IRecordSource<(string Key, int Number)>
{
    public HostedSource Host() => HostedSource.Of<Ledger, (string Key, int Number)>(
        LedgerBook.Source, this, record => record.Key, (ledger, record) => ledger.Hear(LedgerBook.Source, record.Number),
        new() { MaxBufferedBytes = run.Random.Pick([4000, 1 << 20]), CheckInterval = TimeSpan.FromSeconds(2) });

    public Task<IReadOnlyList<string>> ListPartitionsAsync(CancellationToken cancellationToken) => Task.FromResult<IReadOnlyList<string>>(["0"]);

    public Task<PartitionInfo> DescribeAsync(string partition, CancellationToken cancellationToken) =>
        Task.FromResult(new PartitionInfo(0, 2 * book.Records.Count));

    public async Task ReadAsync(string partition, long offset, IRecordSink<(string Key, int Number)> sink, CancellationToken cancellationToken)
    {
        for (var index = (int)(offset / 2); !cancellationToken.IsCancellationRequested && !process.IsFlaky();)
        {
            for (; index < book.Records.Count; index++)
                await sink.WriteAsync(2 * index, stamp: index, book.Records[index]);
            await process.DelayAsync(run.Random.Between(100, 1000));
        }
    }
}
