using Divvy.Entities;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Application;

/// <summary>The log as the source of one class. It has one partition, its offsets have gaps, and its reads break off.</summary>
public sealed class LogSource(IOutside outside, TimeProvider time) : IRecordSource<LogRecord>
{
    internal const string Partition = "0";

    private const int OffsetsPerRecord = 2;
    private const int PollsPerRead = 30;

    private static readonly TimeSpan pollEvery = TimeSpan.FromMilliseconds(500);

    public static string? LastingKeyOf(LogRecord record) => Expiring.Has(record.Key) ? null : record.Key;

    public static string? ExpiringKeyOf(LogRecord record) => Expiring.Has(record.Key) ? record.Key : null;

    public Task<IReadOnlyList<string>> ListPartitionsAsync(CancellationToken cancellationToken) => Task.FromResult<IReadOnlyList<string>>([Partition]);

    public async Task<PartitionInfo> DescribeAsync(string partition, CancellationToken cancellationToken) =>
        new(0, OffsetsPerRecord * (await outside.ReadLogAsync(int.MaxValue)).Count);

    public async Task ReadAsync(string partition, long offset, IRecordSink<LogRecord> sink, CancellationToken cancellationToken)
    {
        var index = (int)(offset / OffsetsPerRecord);
        for (var poll = 0; poll < PollsPerRead; poll++)
        {
            foreach (var record in (await outside.ReadLogAsync(index)).Records)
            {
                index++;
                await sink.WriteAsync((OffsetsPerRecord * index) - 1, stamp: index, record);
            }

            await Task.Delay(pollEvery, time, cancellationToken);
        }
    }
}
