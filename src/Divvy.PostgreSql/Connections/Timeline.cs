namespace Divvy.PostgreSql.Connections;

/// <summary>Which history a PostgreSQL server writes.</summary>
/// <param name="System">The system identifier, which its replicas and physical backups share.</param>
/// <param name="Number">Rises with each promotion. Only the numbers of one system can be compared.</param>
internal readonly record struct Timeline(long System, uint Number);
