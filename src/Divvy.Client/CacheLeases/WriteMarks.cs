namespace Divvy.Client.CacheLeases;

/// <summary>Which keys are being written. Keys share a fixed number of marks by their hash. Thread-safe.</summary>
internal sealed class WriteMarks
{
    private const int Marks = 1 << 12;

    private readonly int[] marks = new int[Marks];

    public void Begin(ulong hash) => Interlocked.Increment(ref marks[hash % Marks]);

    public void End(ulong hash) => Interlocked.Decrement(ref marks[hash % Marks]);

    public bool IsWriting(ulong hash) => Volatile.Read(ref marks[hash % Marks]) != 0;
}
