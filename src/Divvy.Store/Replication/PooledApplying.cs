namespace Divvy.Store.Replication;

/// <summary>The log has a thread, for it waits for the disk; entries are applied on the pool.</summary>
internal sealed class PooledApplying : IWorkLoops
{
    public static PooledApplying Instance { get; } = new();

    public IWorkLoop Start(string name, Func<bool> step, Action<Exception> failed) =>
        name == Applier.LoopName ? new PoolLoop(step, failed) : new ThreadLoop(name, step, failed);
}
