namespace Divvy.Coordination.Admin;

/// <summary>What has become of the parked or pending work that a request was to drop.</summary>
/// <param name="Count">The number of dropped messages, timers and effects.</param>
/// <param name="Next">Repeat the request with this <c>from</c>; null: all is done.</param>
/// <param name="Handlers">For how many of them a failure handler will run.</param>
/// <param name="Kept">How many more are not dropped, as when the call of their handler cannot be stored.</param>
/// <param name="WhyKept">The reason for one of those; null: there are none.</param>
internal sealed record WorkDropped(
    long Count = 0, string? Next = null, long Handlers = 0, long Kept = 0, string? WhyKept = null)
{
    /// <summary>The totals after a further page.</summary>
    public WorkDropped Add(WorkDropped page) =>
        new(Count + page.Count, page.Next, Handlers + page.Handlers, Kept + page.Kept, WhyKept ?? page.WhyKept);

    /// <summary>Null: nothing was kept.</summary>
    public string? DescribeKept() => Kept switch
    {
        0 => null,
        1 => $"1 stays parked. {WhyKept}",
        _ => $"{Kept} stay parked. {WhyKept}",
    };
}
