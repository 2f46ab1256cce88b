using Divvy.Core.Streams;
using Divvy.Simulation.Runs;
using Divvy.Streams.Consuming;
using Divvy.Streams.Kinesis;

namespace Divvy.Simulation.Consumers;

/// <summary>Records which records one application's code has finished, and checks the checkpoints against that.</summary>
internal sealed class RecordLedger(string application, IReadOnlyList<NamedStream> streams, RunReport report)
{
    private readonly Dictionary<(string Stream, string Shard), Progress> shards = [];

    /// <summary>The code has made the effects of these records durable.</summary>
    public void Finish(string stream, string shard, IEnumerable<StreamRecord> records)
    {
        var progress = ProgressOf(stream, shard);
        foreach (var record in records)
        {
            var count = CoveredBy(stream, shard, new(record.SequenceNumber, record.SubSequenceNumber));
            if (count > progress.Finished + 1)
                Violated("no record is lost", stream, shard, $"record {count} follows record {progress.Finished}");
            progress.Finished = Math.Max(progress.Finished, count);
        }
    }

    /// <summary>A worker is about to write a checkpoint.</summary>
    public void Writing(string stream, string shard, Checkpoint checkpoint)
    {
        report.Count("checkpoints");
        var finished = ProgressOf(stream, shard).Finished;
        if (CoveredBy(stream, shard, checkpoint) is var covered && covered > finished)
            Violated("no record is lost", stream, shard, $"a checkpoint covers {covered} records, of which {finished} are finished");
    }

    /// <summary>The store has acknowledged a checkpoint.</summary>
    public void Written(string stream, string shard, Checkpoint checkpoint)
    {
        var progress = ProgressOf(stream, shard);
        progress.Checkpointed = Math.Max(progress.Checkpointed, CoveredBy(stream, shard, checkpoint));
    }

    /// <summary>A processor begins a shard. One whose term is already over may know an older checkpoint.</summary>
    public void Begin(ShardStart start, bool mayBeStale)
    {
        report.Count("terms");
        var progress = ProgressOf(start.Stream, start.Shard);
        var covered = CoveredBy(start.Stream, start.Shard, start.Checkpoint);
        if (covered < progress.Checkpointed && !mayBeStale)
            Violated("checkpoints are kept", start.Stream, start.Shard, $"it begins at {covered}, not {progress.Checkpointed}");
        Written(start.Stream, start.Shard, start.Checkpoint);
        var stream = StreamOf(start.Stream);
        foreach (var parent in stream.Content.Shards[start.Shard].Shard.Parents)
        {
            if (ProgressOf(start.Stream, parent).Finished < stream.CountOf(parent))
                Violated("parents first", start.Stream, start.Shard, $"it begins before {parent} is finished");
        }
    }

    /// <summary>Describes a shard that is not fully processed. Null: there is none.</summary>
    public string? Unfinished(IEnumerable<string> read, bool mustBeCheckpointed)
    {
        foreach (var name in read)
        {
            var stream = StreamOf(name);
            foreach (var (id, shard) in stream.Content.Shards)
            {
                var progress = ProgressOf(name, id);
                var count = stream.CountOf(id);
                if (progress.Finished < count)
                    return $"{application}, {name}, {id}: {progress.Finished} of {count} records are finished";
                if (mustBeCheckpointed && !shard.Shard.IsClosed && progress.Checkpointed < count)
                    return $"{application}, {name}, {id}: {progress.Checkpointed} of {count} records are checkpointed";
            }
        }
        return null;
    }

    private long CoveredBy(string stream, string shard, Checkpoint checkpoint)
    {
        var covered = StreamOf(stream).CoveredBy(shard, checkpoint);
        if (covered is null)
            Violated("checkpoints are kept", stream, shard, $"{checkpoint} is a position of another shard");
        return covered ?? 0;
    }

    private NamedStream StreamOf(string name) => streams.First(stream => stream.Name == name);

    private Progress ProgressOf(string stream, string shard)
    {
        if (!shards.TryGetValue((stream, shard), out var progress))
            shards[(stream, shard)] = progress = new();
        return progress;
    }

    private void Violated(string checker, string stream, string shard, string message) =>
        report.Violated(checker, $"{application}, {stream}, {shard}: {message}");

    /// <summary>Numbers of records from the beginning of a shard.</summary>
    private sealed class Progress
    {
        public long Finished { get; set; }

        public long Checkpointed { get; set; }
    }
}
