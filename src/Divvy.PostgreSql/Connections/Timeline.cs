namespace Divvy.PostgreSql.Connections;

/// <summary>Which history a PostgreSQL server writes.</summary>
/// <param name="System">The system identifier, which its replicas and physical backups share.</param>
/// <param name="Number">Rises with each promotion. Only the numbers of one system can be compared.</param>
/// <param name="ServerStart">Tells two servers from one server with two addresses.</param>
internal readonly record struct Timeline(long System, uint Number, string? ServerStart)
{
    /// <summary>Whether another server writes a history that is neither older nor newer.</summary>
    public bool Rivals(Timeline other) =>
        other.System != System || (other.Number == Number && other.ServerStart != ServerStart);
}
