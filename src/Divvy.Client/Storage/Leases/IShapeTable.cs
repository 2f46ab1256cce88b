namespace Divvy.Client.Storage.Leases;

/// <summary>The records of shapes that a database keeps with the values (docs/design/shapes.md). Each method makes one
/// attempt, and is atomic. Implementations are thread-safe.</summary>
internal interface IShapeTable
{
    /// <summary>Empty: the namespace has no record.</summary>
    Task<byte[]> ReadShapesAsync(string space, CancellationToken cancellationToken);

    /// <summary>False: the record is not the expected one, or the database is in another epoch or era.</summary>
    Task<bool> SwapShapesAsync(
        string space, Tenancy tenancy, byte[] expected, byte[] next, CancellationToken cancellationToken);
}
