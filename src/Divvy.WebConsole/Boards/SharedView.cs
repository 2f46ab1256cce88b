namespace Divvy.WebConsole.Boards;

/// <summary>Something that all viewers see: made when one asks, and at most once in its life, so a second viewer costs
/// only its page and no viewer costs nothing. Never made twice at a time. Thread-safe.</summary>
/// <param name="time">The clock.</param>
/// <param name="life">How long one counts.</param>
/// <param name="make">Is given the one before, if there was one.</param>
internal sealed class SharedView<T>(TimeProvider time, Func<TimeSpan> life, Func<T?, Task<T>> make)
    where T : class
{
    /// <summary>For so long after its life one stands in while the next is made.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(3);

    private readonly Lock gate = new();
    private Task<T>? newest;
    private T? last;
    private long begunAt;
    private long? lastBegunAt;
    private bool isVoid;

    public Task<T> GetAsync()
    {
        lock (gate)
        {
            if (newest is null || (newest.IsCompleted && (isVoid || time.GetElapsedTime(begunAt) >= life())))
            {
                lastBegunAt = isVoid || newest?.IsCompletedSuccessfully != true ? null : begunAt;
                (begunAt, isVoid) = (time.GetTimestamp(), false);
                newest = Task.Run(async () => last = await make(last));
            }
            return !newest.IsCompleted && lastBegunAt is { } then && time.GetElapsedTime(then) < life() + Grace
                ? Task.FromResult(last!)
                : newest;
        }
    }

    /// <summary>Whoever has just changed something wants to see it.</summary>
    public void Void()
    {
        lock (gate)
            isVoid = true;
    }
}
