namespace Divvy.Entities;

/// <summary>Lets an <see cref="IProjection{TState}"/> record whose entities it holds. Divvy then keeps other clusters
/// from changing its rows, and notices when the entities or the rows were restored to an earlier state.</summary>
/// <remarks>Keep one record for each projection, in the same place as its rows. Divvy reads and writes it before each
/// batch, and reads it every few seconds. A read must return the latest write, because a lower version starts a
/// rebuild.</remarks>
public interface IProjectionOwnership
{
    /// <summary>Reads the record. If there is none, return no owner, and the highest
    /// <see cref="EntityChange{TState}.Version"/> that the target has, or 0 if it has none.</summary>
    /// <param name="cancellationToken">Cancelled after 30 seconds.</param>
    Task<(string? Owner, long Version)> ReadOwnerAsync(CancellationToken cancellationToken);

    /// <summary>Stores the record atomically, if there is none or its owner is <paramref name="expected"/>.</summary>
    /// <param name="expected">The owner that was read.</param>
    /// <param name="owner">The new owner, which is usually the same.</param>
    /// <param name="version">The new version. If the stored one is higher, keep that.</param>
    /// <param name="cancellationToken">Cancelled after 30 seconds.</param>
    /// <returns>False if the record has another owner than the expected one.</returns>
    Task<bool> TryWriteOwnerAsync(string? expected, string owner, long version, CancellationToken cancellationToken);
}
