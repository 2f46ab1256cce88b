namespace Divvy.Coordination.Monitoring;

/// <summary>An amount of work, and since when its oldest piece waits, if that is known.</summary>
internal readonly record struct WorkTotal(long Count, DateTimeOffset? Oldest)
{
    public TimeSpan AgeAt(DateTimeOffset now) => Oldest < now ? now - Oldest.Value : TimeSpan.Zero;
}
