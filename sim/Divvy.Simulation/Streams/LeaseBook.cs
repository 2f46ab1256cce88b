using Divvy.Core.Streams;
using Divvy.Simulation.Runs;
using Divvy.Simulation.World;
using Divvy.Streams.Leases;

namespace Divvy.Simulation.Streams;

/// <summary>
/// Judges the leases of a run.
/// <para><b>One writer past the fence</b>: what is written to a row is written by its holder in its latest term: a
/// checkpoint, and the end of a shard. The terms are told apart by the takes that the table made, not by what workers
/// believe.</para>
/// <para><b>No record is lost</b>: a worker begins a term at the checkpoint that the table has, processes records
/// without a gap from there, and checkpoints nothing that it did not process; and a shard ends only after its last
/// record, and is begun only after its parents' end, when they come first. An application may begin at the newest
/// record, but only with the shards that there are then: of those that come later it leaves out nothing.</para>
/// <para><b>Order of a key</b>: when parents come first, a record is processed only after all that were put into
/// earlier shards with some of its shard's keys, whatever the leases say of their lineage.</para>
/// <para><b>A stream that was made again</b> is another one: what leases of the former one say of its records counts for
/// nothing, until they are replaced.</para>
/// <para><b>One owner</b>: when a worker is granted a lease no other one that runs believes to hold it. (One that stands
/// still cannot act on what it believes, and finds out when it goes on.)</para>
/// <para><b>A strict cap holds</b>: a worker that has one never reads more open shards at once.</para>
/// </summary>
internal sealed class LeaseBook
{
    private readonly SimWorld world;
    private readonly SimStream stream;
    private readonly RunReport report;
    private readonly bool parentsFirst;
    private readonly IReadOnlyDictionary<string, StreamLease> leases;
    private readonly Dictionary<string, (string Worker, long Fence)> writers = new(StringComparer.Ordinal);
    private readonly Dictionary<LeaseTerm, (StreamNode Node, long Next)> terms = [];

    public LeaseBook(SimWorld world, SimStream stream, SimLeaseService service, bool parentsFirst, RunReport report)
    {
        this.world = world;
        this.stream = stream;
        this.report = report;
        this.parentsFirst = parentsFirst;
        leases = service.Leases;
        service.Written += OnWritten;
    }

    /// <summary>A worker begins to process a shard.</summary>
    /// <returns>The shard, and where in it. Null: the lease is of a former stream, and there is nothing to read.
    /// </returns>
    public (SimShard Shard, long Position)? Begins(StreamNode node, LeaseTerm term)
    {
        var (life, row) = (node.Life, term.Lease);
        world.Trace.Add(TraceKind.Ownership, life, $"begins {row.Key} at {row.Checkpoint}");
        report.Count("terms");
        var isPresent = row.StreamEpoch == stream.Epoch;
        if (isPresent && row.Checkpoint == Checkpoint.Latest)
            PassOver(stream.Shards[term.Shard]);
        foreach (var parent in isPresent && parentsFirst ? row.Parents : [])
        {
            if (stream.Shards[parent].Processed < stream.Shards[parent].Last)
                report.Violated("parents first", $"{life} begins {row.Key} before {parent} is processed to its end");
        }

        foreach (var (other, (owner, _)) in terms.ToArray())
        {
            if (other.Ended.IsCancellationRequested || !owner.IsUp)
                terms.Remove(other);
            else if (other.Lease.Key == row.Key && !owner.Process.IsPaused)
                report.Violated("one owner", $"{life} begins {row.Key}, which {owner.Life} still holds");
        }

        var open = node.Held.Append(row.Key).Distinct().Count(IsOpen);
        if (node.Cap.IsStrict && open > node.Cap.Max)
            report.Violated("a strict cap holds", $"{life} begins {row.Key}, and reads {open} open shards with the cap {node.Cap}");

        if (!stream.Shards.TryGetValue(term.Shard, out var shard)
            || shard.Position(row.Checkpoint, latest: shard.Last) is not { } position)
            return null;
        if (isPresent && position > shard.Processed)
        {
            if (shard.IsOwed)
                report.Violated("no record is lost", $"{life} begins {row.Key} behind {position}, after {shard.Processed}");
            shard.Processed = position;
        }

        terms.Add(term, (node, position + 1));
        return (shard, position);
    }

    /// <summary>It processes the next record.</summary>
    public void Processes(LeaseTerm term, SimShard shard, long record)
    {
        report.Count("records processed");
        var (node, next) = terms[term];
        var key = term.Lease.Key;
        if (record != next)
            report.Violated("no record is lost", $"{node.Life} processes record {record} of {key}, the next is {next}");
        if (parentsFirst && term.Lease.StreamEpoch == stream.Epoch && Overtaken(shard) is { } earlier)
            report.Violated("order of a key", $"{node.Life} processes {key} before the end of {earlier.Shard.Id}");
        terms[term] = (node, record + 1);
        if (record == shard.Processed + 1)
            shard.Processed = record;
    }

    /// <summary>After the stream was made again, a lease of the former one may be a draining parent, which does not count.</summary>
    private bool IsOpen(string key) =>
        stream.Shards.TryGetValue(key, out var shard) && !shard.Shard.IsClosed && leases.GetValueOrDefault(key)?.StreamEpoch == stream.Epoch;

    private SimShard? Overtaken(SimShard shard) => stream.Shards.Values.TakeWhile(other => other != shard)
        .FirstOrDefault(other => other.Processed < other.Last
            && other.Shard.HashKeys.Start <= shard.Shard.HashKeys.End && other.Shard.HashKeys.End >= shard.Shard.HashKeys.Start);

    /// <summary>An application that begins at the newest record leaves out the shards that its first ones came from.
    /// </summary>
    private void PassOver(SimShard first)
    {
        foreach (var parent in first.Shard.Parents.Select(id => stream.Shards[id]))
        {
            if (first.IsOwed || leases.ContainsKey(parent.Shard.Id))
                continue;
            parent.Processed = parent.Last;
            PassOver(parent);
        }
    }

    private void OnWritten(LeaseWrite write)
    {
        report.Count($"writes: {write.Purpose}");
        world.Trace.Add(TraceKind.Client, write.Key, write.After.Counter, () =>
            $"{write.Purpose}, counter {write.After.Counter}: {write.After.Owner}, yielding {write.After.YieldingOwner}");
        switch (write.Purpose)
        {
            case LeasePurpose.Take:
                writers[write.Key] = (write.After.Owner!, write.After.Counter);
                break;
            case LeasePurpose.Checkpoint:
                Judge(write);
                break;
            case LeasePurpose.Finish:
                Judge(write);
                // Its holder is through with it, also if it has not heard that yet.
                foreach (var over in terms.Keys.Where(term => term.Lease.Key == write.Key).ToArray())
                    terms.Remove(over);
                break;
        }
    }

    private void Judge(LeaseWrite write)
    {
        if (!writers.TryGetValue(write.Key, out var writer) || writer.Worker != write.Before.Holder
            || write.Before.Counter < writer.Fence)
        {
            report.Violated(
                "one writer past the fence",
                $"{write.Before.Holder} wrote {write.After.Checkpoint} to {write.Key} at counter {write.Before.Counter}; its writer is {writer}");
        }

        if (write.Before.StreamEpoch != stream.Epoch)
            return;
        var shard = stream.Shards[write.Key];
        if (write.After.Checkpoint.IsShardEnd)
        {
            if (!shard.Shard.IsClosed || shard.Processed < shard.Last)
                report.Violated("no record is lost", $"{write.Key} is ended at record {shard.Processed} of {shard.Last}");
            return;
        }

        var position = shard.Position(write.After.Checkpoint, latest: shard.First);
        if (position is null || position > shard.Processed
            || position < shard.Position(write.Before.Checkpoint, latest: shard.First))
        {
            report.Violated(
                "no record is lost",
                $"{write.Key} is checkpointed at {position}, processed to {shard.Processed}, from {write.Before.Checkpoint}");
        }
    }
}
