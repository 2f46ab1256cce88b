namespace Divvy.Rpc.Threading;

/// <summary>The threads that get a short <see cref="TimeSlice"/> while the machine is oversubscribed. Thread-safe.
/// </summary>
/// <remarks>At other times, a short slice would only cost throughput. A thread that runs at once for every write finds
/// fewer writes to batch.</remarks>
internal sealed class UrgentThreads
{
    private readonly Lock gate = new();
    private readonly List<nint> threads = [];
    private bool areShort;

    /// <summary>Those of this process. <see cref="MachineLoad"/> switches them.</summary>
    public static UrgentThreads Shared { get; } = new();

    /// <summary>Adds the calling thread. It must dispose the result before it ends.</summary>
    public Membership Join()
    {
        if (TimeSlice.CurrentThreadId() is not { } thread)
            return default;
        lock (gate)
        {
            threads.Add(thread);
            if (areShort)
                TimeSlice.Set(thread, isShort: true);
        }

        return new(this, thread);
    }

    public void UseShortSlices(bool isShort)
    {
        lock (gate)
        {
            if (areShort == isShort)
                return;
            areShort = isShort;
            foreach (var thread in threads)
                TimeSlice.Set(thread, isShort);
        }
    }

    private void Leave(nint thread)
    {
        lock (gate)
            threads.Remove(thread);
    }

    /// <summary>Removes a thread, whose identifier the system may give to another one afterwards.</summary>
    internal readonly struct Membership(UrgentThreads? owner, nint thread) : IDisposable
    {
        public void Dispose() => owner?.Leave(thread);
    }
}
