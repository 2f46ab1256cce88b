namespace Divvy.Lab.Bridging;

/// <summary>One direction of a bridge, shared by its connections. Thread-safe.</summary>
internal sealed class Link(LinkShape shape)
{
    /// <summary>Unused bandwidth that may be made up for: timers fire late.</summary>
    public static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(10);

    private readonly Lock gate = new();
    private volatile LinkShape shape = shape;
    private TimeSpan busyUntil;
    private long bytes;

    public event Action? Changed;

    public LinkShape Shape => shape;

    /// <summary>Bytes that it has taken in.</summary>
    public long Bytes => Interlocked.Read(ref bytes);

    public void Count(int taken) => Interlocked.Add(ref bytes, taken);

    public void Change(Func<LinkShape, LinkShape> change)
    {
        lock (gate)
        {
            var before = shape;
            shape = change(before);
            if (shape.Bandwidth != before.Bandwidth)
                busyUntil = TimeSpan.Zero;
        }
        Changed?.Invoke();
    }

    /// <summary>Takes bandwidth for so many bytes, and says when they will have passed.</summary>
    public TimeSpan Book(int count, TimeSpan now)
    {
        lock (gate)
        {
            if (shape.Bandwidth == default)
                return now;
            var begin = busyUntil > now - Slack ? busyUntil : now - Slack;
            return busyUntil = begin + TimeSpan.FromSeconds((double)count / shape.Bandwidth.BytesPerSecond);
        }
    }
}
