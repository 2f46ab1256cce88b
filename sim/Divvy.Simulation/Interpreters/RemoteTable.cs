using Divvy.Entities;
using Divvy.Programs.Application;
using Divvy.Simulation.Nodes;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Interpreters;

/// <summary>One process's connection to the projected table. A write takes time, and a few take so long that they
/// arrive after those of the next owner, or fail although they have arrived.</summary>
internal sealed class RemoteTable(Table table, SimProcess process, NodeRun run) : IProjection<InterpreterState>, IProjectionOwnership
{
    private const double TroubleChance = 0.01;

    private static readonly TimeSpan stall = TimeSpan.FromSeconds(5);

    /// <summary>Called when a slow write begins, with its duration.</summary>
    public required Action<TimeSpan> NoteStall { get; init; }

    public async Task ApplyAsync(IReadOnlyList<EntityChange<InterpreterState>> changes, CancellationToken cancellationToken)
    {
        var isSlow = run.Random.Chance(TroubleChance);
        if (isSlow)
            NoteStall(stall);
        await Task.Delay(isSlow ? stall : TimeSpan.FromMilliseconds(2), process.Clock, CancellationToken.None);
        await table.ApplyAsync(changes, cancellationToken);
        if (run.Random.Chance(TroubleChance))
            throw new IOException("The connection to the table broke.");
    }

    public Task<IReadOnlyList<string>> ListKeysAsync(long firstHash, long lastHash, CancellationToken cancellationToken) =>
        table.ListKeysAsync(firstHash, lastHash, cancellationToken);

    public Task<(string? Owner, long Version)> ReadOwnerAsync(CancellationToken cancellationToken) => table.ReadOwnerAsync(cancellationToken);

    public Task<bool> TryWriteOwnerAsync(string? expected, string owner, long version, CancellationToken cancellationToken) =>
        table.TryWriteOwnerAsync(expected, owner, version, cancellationToken);
}
