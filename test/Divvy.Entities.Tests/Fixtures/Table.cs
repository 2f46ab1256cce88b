using System.Collections.Concurrent;

namespace Divvy.Entities.Tests.Fixtures;

/// <summary>A projection of <see cref="Clerk"/>s that keeps the highest version of each.</summary>
public sealed class Table : IProjection<List<string>>
{
    private readonly ConcurrentDictionary<string, EntityChange<List<string>>> rows = [];

    /// <summary>Runs before each batch, and can throw.</summary>
    public Func<IReadOnlyList<EntityChange<List<string>>>, Task>? Before { get; set; }

    public ConcurrentQueue<EntityChange<List<string>>> Received { get; } = [];

    /// <summary>Each row as its key and its notes.</summary>
    public string[] Rows => [.. rows.Values.Where(row => !row.IsDeleted).Select(row => $"{row.Key}={string.Concat(row.State)}").Order(StringComparer.Ordinal)];

    public async Task ApplyAsync(IReadOnlyList<EntityChange<List<string>>> changes, CancellationToken cancellationToken)
    {
        await (Before?.Invoke(changes) ?? Task.CompletedTask);
        foreach (var change in changes)
        {
            Received.Enqueue(change);
            rows.AddOrUpdate(change.Key, change, (_, row) => row.Version < change.Version ? change : row);
        }
    }

    public Task<IReadOnlyList<string>> ListKeysAsync(long firstHash, long lastHash, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<string>>([.. rows.Values.Where(row => !row.IsDeleted && row.Hash >= firstHash && row.Hash <= lastHash).Select(row => row.Key)]);

    public void Truncate() => rows.Clear();
}
