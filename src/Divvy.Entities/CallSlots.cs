using Divvy.Core.Keys;

namespace Divvy.Entities;

/// <summary>Names and numbers the calls of this process (E5). An entity keeps one receipt for each slot, and a slot is
/// reused only after its call has ended. So the receipts follow the number of concurrent calls, and not their rate.
/// Thread-safe.</summary>
/// <param name="caller">Differs from that of every other process.</param>
internal sealed class CallSlots(long caller)
{
    /// <summary>Keys are spread over this many pools, so that most entities see only the first slot.</summary>
    private const int Pools = 4096;

    private readonly Lock gate = new();
    private readonly (Stack<string>? Free, int Count)[] pools = new (Stack<string>?, int)[Pools];
    private long number;

    public (string Slot, long Number) Take(string key)
    {
        ref var pool = ref pools[KeyHash.Of(key) % Pools];
        lock (gate)
            return (pool.Free?.Count > 0 ? pool.Free.Pop() : $"{caller:x}-{pool.Count++}", ++number);
    }

    public void Return(string key, string slot)
    {
        ref var pool = ref pools[KeyHash.Of(key) % Pools];
        lock (gate)
            (pool.Free ??= []).Push(slot);
    }
}
