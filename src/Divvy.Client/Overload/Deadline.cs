namespace Divvy.Client.Overload;

/// <summary>The time at which the caller of a call stops waiting for it.</summary>
/// <param name="Time">The clock.</param>
/// <param name="DueMs">The time, by <see cref="CoarseTime.NowMs"/>.</param>
internal readonly record struct Deadline(TimeProvider Time, long DueMs)
{
    /// <summary>Negative if the deadline has passed.</summary>
    public TimeSpan Left => TimeSpan.FromMilliseconds(DueMs - Time.NowMs());
}
