namespace Divvy.Rpc.Runtime;

/// <summary>The objects that a process makes while it starts, on either side of a session.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StartupHeap
{
    /// <summary>Moves them to the oldest generation now, unless they are there. The first two collections copy
    /// megabytes of them while all threads are suspended: 30 ms of work, but longer than a session lasts when it falls
    /// into a time in which other processes take the processors.</summary>
    public static void Settle()
    {
        for (var done = GC.CollectionCount(1); done < 2; done++)
            GC.Collect(1);
    }
}
