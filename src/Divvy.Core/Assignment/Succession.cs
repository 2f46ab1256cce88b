using System.Collections.Immutable;
using System.Globalization;
using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.Core.Assignment;

/// <summary>Shards that take the place of others: a hot one is split, cold neighbours are merged (R25).</summary>
/// <remarks>
/// The parents' records go and the children's come in one transaction, with ranges that cover the same keys, so that at
/// every revision each key has one shard. The children begin at the parents' owner, which alone has their state: it
/// finishes what runs in the parents, has the application release them, and activates the children with the state that
/// they left. Nobody else is asked, and no state travels; where the children should rather be is for the next plan.
///
/// A child's generations grow from above its parents', so that for every key the fencing token only grows. Its name is
/// its first hash and its first generation: whatever covered that hash before had a lower one, so no name comes twice.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Succession
{
    /// <summary>Two shards instead of one.</summary>
    /// <param name="parent">A shard that is served, and not on the move.</param>
    /// <param name="boundary">The first hash of the second child.</param>
    /// <param name="reason">The reason, as readable text.</param>
    public static SuccessionOutcome Split(in VersionedShard parent, ulong boundary, string reason)
    {
        var record = parent.Record;
        if (!MayEnd(record))
        {
            return StepRefusal.WrongPhase;
        }

        if (boundary == record.Range.Start || !record.Range.Contains(boundary))
        {
            return StepRefusal.BadTarget;
        }

        var (low, high) = record.Range.SplitAt(boundary);
        return Succeed([parent], [low, high], reason);
    }

    /// <summary>One shard instead of two that meet and have one owner.</summary>
    public static SuccessionOutcome Merge(in VersionedShard one, in VersionedShard other, string reason)
    {
        if (!MayEnd(one.Record) || !MayEnd(other.Record))
        {
            return StepRefusal.WrongPhase;
        }

        return one.Record.Owner == other.Record.Owner && one.Record.Range.MergeWith(other.Record.Range) is { } whole
            ? Succeed([one, other], [whole], reason)
            : StepRefusal.BadTarget;
    }

    private static bool MayEnd(ShardRecord record) =>
        record is { Phase: ShardPhase.Stable, Owner: not null, IsFailing: false };

    private static SuccessionOutcome Succeed(
        ImmutableArray<VersionedShard> parents, ImmutableArray<HashRange> ranges, string reason)
    {
        var first = parents[0].Record;
        var floor = GenerationFloor.AboveParents([.. parents.Select(parent => parent.Record.Generation)]);
        // A pin of one parent is no pin of the others' keys.
        var pin = parents.All(parent => parent.Record.Pin == first.Pin) ? first.Pin : null;
        var steps = ImmutableArray.CreateBuilder<RecordStep>(parents.Length + ranges.Length);
        foreach (var parent in parents)
        {
            steps.Add(new RecordStep
            {
                Shard = parent.Record.Shard,
                Expected = parent.Revision,
                Before = parent.Record,
                Replacement = null,
                Kind = StepKind.Remove,
                Reason = reason,
            });
        }

        foreach (var range in ranges)
        {
            var child = Handoff.Create(
                NameOf(range, floor.Next), range, floor, first.Owner, reason,
                [.. parents.Select(parent => parent.Record.Shard)]);
            steps.Add(child with { Replacement = child.Replacement! with { Inherits = true, Pin = pin } });
        }

        return new SuccessionOutcome(steps.MoveToImmutable(), StepRefusal.None);
    }

    /// <summary>Whether a split or a merge has created the shard with this name and range.</summary>
    internal static bool HasCreated(ShardId shard, HashRange range) =>
        shard.Value.StartsWith(PrefixOf(range), StringComparison.Ordinal);

    /// <summary>The first hash in hex, without the zeros at its end, and the generation.</summary>
    private static ShardId NameOf(HashRange range, Generation generation) => new($"{PrefixOf(range)}{generation}");

    private static string PrefixOf(HashRange range)
    {
        var start = range.Start.ToString("x16", CultureInfo.InvariantCulture).TrimEnd('0');
        return start.Length == 0 ? "0-" : $"{start}-";
    }
}
