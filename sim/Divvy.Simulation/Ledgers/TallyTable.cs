using Divvy.Entities;

namespace Divvy.Simulation.Ledgers;

/// <summary>One process's way to the projected table. It is slow, and fails before or after a write.</summary>
internal sealed class TallyTable(LedgerProcess process) : IProjection<int>
{
    public async Task ApplyAsync(IReadOnlyList<EntityChange<int>> changes, CancellationToken cancellationToken)
    {
        FailSometimes();
        // A late write can arrive after those of the next owner.
        await process.DelayAsync(process.IsFlaky(0.1) ? 6000 : 2);
        foreach (var change in changes)
            process.Book.Outside.Project(change);
        FailSometimes();
    }

    public Task<IReadOnlyList<string>> ListKeysAsync(long firstHash, long lastHash, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<string>>(process.Book.Outside.ProjectedKeys);

    private void FailSometimes()
    {
        if (process.IsFlaky(0.1))
            throw new IOException("The table fails.");
    }
}
