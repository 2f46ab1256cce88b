using System.Globalization;
using Divvy.Core.Streams;

namespace Divvy.Commands.Streams.Leases;

/// <summary>Compares a distribution of leases with a cap. Parents whose children have leases do not count.</summary>
/// <param name="Limit">The cap that applies to this distribution.</param>
/// <param name="Formula">How the cap is computed, or null for a fixed number.</param>
/// <param name="Above">The workers that hold more.</param>
/// <param name="WorkersNeeded">The number of workers that can read all shards within the maximum.</param>
internal sealed record CapAnalysis(int Limit, string? Formula, IReadOnlyList<string> Above, int WorkersNeeded)
{
    public static CapAnalysis Of(LeaseDistribution leases, int max, bool isEvenShare)
    {
        var lineage = new Lineage(leases.All);
        var shards = leases.Unfinished.Count(Counts);
        var workers = Math.Max(1, leases.Workers.Count);
        var limit = isEvenShare ? LeaseCap.Of(max, shards, workers) : max;
        var above = leases.Workers.Where(worker => worker.Leases.Count(Counts) > limit);
        return new(
            limit,
            isEvenShare ? Text($"min({max}, ceil({shards} / {workers}))") : null,
            [.. above.Select(worker => worker.Worker)],
            (shards + max - 1) / max);

        bool Counts(StreamLease lease) => !lineage.IsDraining(lease);
    }

    public IEnumerable<string> Describe()
    {
        var computation = Formula is null ? "" : $"{Formula} = ";
        yield return Text($"Max leases per worker: {computation}{Limit}");
        yield return Text($"Workers needed for all shards: {WorkersNeeded}");
        yield return Above.Count == 0
            ? "No worker is above the cap"
            : $"WARNING: above the cap: {string.Join(", ", Above)}";
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
