namespace Divvy.TestKit.Kinesis.Faithful;

/// <summary>So many calls a second, which may come at once.</summary>
internal sealed class CallRate(int perSecond)
{
    private readonly Queue<DateTimeOffset> admitted = new();

    public bool Admits(DateTimeOffset now)
    {
        while (admitted.TryPeek(out var oldest) && now - oldest >= TimeSpan.FromSeconds(1))
            admitted.Dequeue();
        if (admitted.Count == perSecond)
            return false;
        admitted.Enqueue(now);
        return true;
    }
}
