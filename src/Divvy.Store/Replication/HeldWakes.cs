namespace Divvy.Store.Replication;

/// <summary>Delays the current thread's wake-ups of a <see cref="ThreadLoop"/> until <see cref="End"/>. A woken log
/// thread would otherwise take the first of several proposals or appends alone, and sync twice. The thread must not
/// wait for such a loop meanwhile.</summary>
internal static class HeldWakes
{
    [ThreadStatic]
    private static int depth;

    [ThreadStatic]
    private static List<ThreadLoop>? held;

    public static void Begin() => depth++;

    /// <summary>False: the caller wakes the loop now.</summary>
    public static bool TryHold(ThreadLoop loop)
    {
        if (depth == 0)
            return false;
        held ??= [];
        if (!held.Contains(loop))
            held.Add(loop);
        return true;
    }

    public static void End()
    {
        if (--depth > 0 || held is null)
            return;
        held.ForEach(static loop => loop.Wake());
        held.Clear();
    }
}
