namespace Divvy.Deadly;

public sealed class Copy(Bugs bugs) : IProjection<int>
{
    public Task ApplyAsync(IReadOnlyList<EntityChange<int>> changes, CancellationToken cancellationToken)
    {
        foreach (var change in changes.Where(change => change.Key == Bugs.Prefix + "projection"))
            bugs.Pass(change.Key);
        return Task.CompletedTask;
    }
}
