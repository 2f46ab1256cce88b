namespace Divvy.PostgreSql.Projections;

/// <summary>One entity's row of a projected table.</summary>
/// <param name="Key">The entity's key.</param>
/// <param name="Hash">The key's hash.</param>
/// <param name="Version">The version of its state.</param>
/// <param name="Values">The values of the row's properties; null: it is deleted.</param>
internal readonly record struct ProjectedRow(string Key, long Hash, long Version, object?[]? Values);
