namespace Divvy.Deadly;

/// <summary>A log of keys that is empty until its bug exists. One record in the middle has that bug.</summary>
public sealed class Log(Bugs bugs) : IRecordSource<string>
{
    private const string DeadlyKey = Bugs.Prefix + "record";

    private int End => bugs.Has(DeadlyKey) ? 200 : 0;

    public Task<IReadOnlyList<string>> ListPartitionsAsync(CancellationToken cancellationToken) => Task.FromResult<IReadOnlyList<string>>(["0"]);

    public Task<PartitionInfo> DescribeAsync(string partition, CancellationToken cancellationToken) => Task.FromResult(new PartitionInfo(0, End));

    public async Task ReadAsync(string partition, long offset, IRecordSink<string> sink, CancellationToken cancellationToken)
    {
        while (true)
        {
            for (; offset < End; offset++)
                await sink.WriteAsync(offset, stamp: 1, offset == 100 ? DeadlyKey : $"key-{offset}");
            await Task.Delay(100, cancellationToken);
        }
    }
}
