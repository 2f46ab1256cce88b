using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests.Fixtures;

/// <summary>A source with the partition "0", whose records are <c>KEY:ITEM</c>. An empty key leaves a record out, and a
/// record without a colon is unreadable. Like some client libraries, it swallows what the sink throws.</summary>
internal sealed class MemoryLog : IRecordSource<string>
{
    public const string Name = "log";

    private readonly Lock gate = new();
    private readonly SortedDictionary<long, (long Stamp, string Text)> records = [];
    private TaskCompletionSource changed = NewSignal();
    private Task? idleAt;
    private long first;
    private long end;
    private long stamps;
    private int connection;
    private int taken;

    public string Identity { get; set; } = "";

    public bool IsCompacted { get; init; }

    public bool IsDown { get; set; }

    /// <summary>By how much it understates its end, as RabbitMQ does.</summary>
    public int EndShortfall { get; init; }

    /// <summary>New reads fail, although it still describes the partition.</summary>
    public bool RejectsReads { get; set; }

    /// <summary>How many records sinks have taken.</summary>
    public int Taken => Volatile.Read(ref taken);

    /// <summary>Whether a read waits for new records.</summary>
    public bool HasIdleRead => Volatile.Read(ref idleAt) == changed.Task;

    public void AddTo(IServiceCollection services) => services.AddSourceToEntities<Probe, string>(
        Name,
        _ => this,
        text => text[..text.IndexOf(':')] is [_, ..] key ? key : null,
        (probe, text) => probe.Append(text[(text.IndexOf(':') + 1)..]),
        options =>
        {
            options.CheckInterval = TimeSpan.FromMilliseconds(100);
            options.MaxBufferedBytes = 64 << 10;
        });

    public void Add(params string[] texts) => Change(() => Array.ForEach(texts, text => records[end++] = (++stamps, text)));

    /// <summary>Takes an offset for something that is no record.</summary>
    public void AddMarker() => Change(() => end++);

    public void Compact(long offset) => Change(() => records.Remove(offset));

    /// <summary>Readers continue at the oldest record that is left.</summary>
    public void ExpireBefore(long offset) => Change(() =>
    {
        first = offset;
        records.Keys.Where(one => one < offset).ToList().ForEach(one => records.Remove(one));
    });

    /// <summary>Loses the records from an offset on, and the connections. Other records take their offsets.</summary>
    public void TruncateAt(long offset, params string[] others) => Change(() =>
    {
        end = offset;
        connection++;
        records.Keys.Where(one => one >= offset).ToList().ForEach(one => records.Remove(one));
        Add(others);
    });

    /// <summary>Adds a record of which the reads in flight never hear.</summary>
    public void AddUnnoticed(string text)
    {
        lock (gate)
            records[end++] = (++stamps, text);
    }

    public Task<IReadOnlyList<string>> ListPartitionsAsync(CancellationToken cancellationToken) => Task.FromResult<IReadOnlyList<string>>(["0"]);

    public Task<PartitionInfo> DescribeAsync(string partition, CancellationToken cancellationToken)
    {
        lock (gate)
            return IsDown ? throw new IOException("The log is down.") : Task.FromResult(new PartitionInfo(first, end - EndShortfall) { Identity = Identity, IsCompacted = IsCompacted });
    }

    public async Task ReadAsync(string partition, long offset, IRecordSink<string> sink, CancellationToken cancellationToken)
    {
        var own = RejectsReads ? throw new IOException("It has no leader.") : Volatile.Read(ref connection);
        while (!cancellationToken.IsCancellationRequested)
        {
            var from = offset;
            KeyValuePair<long, (long Stamp, string Text)> next;
            Task change;
            lock (gate)
            {
                if (own != connection)
                    return;
                next = records.FirstOrDefault(one => one.Key >= from);
                change = changed.Task;
                idleAt = next.Value.Text is null ? change : idleAt;
                if (next.Value.Text is null && end > offset)
                    sink.Advance(end);
            }

            if (next.Value.Text is null)
            {
                await change.WaitAsync(cancellationToken);
                continue;
            }

            await sink.WriteAsync(next.Key, next.Value.Stamp, next.Value.Text).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Interlocked.Increment(ref taken);
            offset = next.Key + 1;
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Change(Action change)
    {
        lock (gate)
        {
            change();
            Interlocked.Exchange(ref changed, NewSignal()).SetResult();
        }
    }
}
