namespace Divvy.Programs.Recording;

/// <summary>A period in which a projection's table holds a write of a node, whose other rows then wait too.</summary>
internal sealed record Stall(string Node, string Projection, TimeSpan Began, TimeSpan Ended)
{
    /// <summary>How much of it lies between two times.</summary>
    public TimeSpan Between(TimeSpan from, TimeSpan to)
    {
        var ticks = Math.Min(Ended.Ticks, to.Ticks) - Math.Max(Began.Ticks, from.Ticks);
        return TimeSpan.FromTicks(Math.Max(0, ticks));
    }
}
