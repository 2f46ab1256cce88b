using Divvy.Coordination.Monitoring;
using Divvy.StorageFormats;

namespace Divvy.Coordination.Admin;

/// <summary>The counts of the pending work in a part of a namespace's values.</summary>
/// <param name="Work">The counts. Timers have the state <c>due</c>, <c>retrying</c> or <c>scheduled</c>. The calls of
/// result and failure handlers have the kind <c>handler</c>.</param>
/// <param name="Next">Repeat the request with this <c>from</c>, and add the counts; null: they are complete.</param>
internal sealed record PendingPage(IReadOnlyList<WorkView> Work, string? Next = null)
{
    /// <summary>The totals after a further page. Timers that are not due come last.</summary>
    public PendingPage Add(PendingPage page)
    {
        var sums = Work.Concat(page.Work).GroupBy(one => one.Group).Select(same => same.First() with
        {
            Count = same.Sum(one => one.Count),
            Oldest = same.Min(one => one.Oldest),
            Newest = same.Max(one => one.Newest),
        });
        var ordered = sums.OrderBy(one => one.State == WorkGroup.Scheduled)
            .ThenBy(one => $"{one.Kind} {one.Class} {one.Method} {one.State} {one.Cause}", StringComparer.Ordinal);
        return new([.. ordered], page.Next);
    }
}
