using System.Diagnostics.CodeAnalysis;
using Divvy.Client.Storage;
using Divvy.Entities;
using Divvy.PostgreSql;
using Divvy.PostgreSql.Projections;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Extension methods that project entities into a PostgreSQL table.</summary>
public static class PostgreSqlProjectionExtensions
{
    /// <summary>Keeps a row for each entity in a table of yours:
    /// <c>ToPostgreSql("orders", (key, order) =&gt; new { order.Status, order.Total })</c>. It records the versions of
    /// the rows in the table <c>divvy_projection_versions</c>, which it creates.</summary>
    /// <param name="builder">The projection.</param>
    /// <param name="table">The table as you write it in SQL, such as <c>orders</c> or <c>shop."Orders"</c>.</param>
    /// <param name="map">Returns the columns of a row as properties. <c>PlacedAt</c> fills <c>placed_at</c> or
    /// <c>"PlacedAt"</c>. Enums become their names, lists become arrays, and objects become JSON.</param>
    /// <param name="connection">A connection string, or the name of one in the configuration or of a keyed
    /// <c>NpgsqlDataSource</c>. Default: the application's <c>NpgsqlDataSource</c>.</param>
    /// <param name="keyColumn">The column that gets the entity's key. It must be unique.</param>
    [RequiresUnreferencedCode("The rows are serialized by reflection.")]
    [RequiresDynamicCode("The rows are serialized by reflection.")]
    public static IServiceCollection ToPostgreSql<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] TState, TRow>(
        this IProjectionBuilder<Entity<TState>> builder,
        string table,
        Func<string, TState, TRow> map,
        string? connection = null,
        string keyColumn = "id")
        where TRow : notnull
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(table);
        ArgumentNullException.ThrowIfNull(map);
        ArgumentException.ThrowIfNullOrWhiteSpace(keyColumn);
        if (new RowShape(typeof(TRow)).Names.Count == 0)
            throw new ArgumentException("A row needs properties, as in new { order.Total }.", nameof(map));

        // The container disposes the connections.
        var serviceKey = new object();
        builder.Services.AddKeyedSingleton(serviceKey, (services, _) =>
        {
            var space = builder.FullName[..builder.FullName.IndexOf('/', StringComparison.Ordinal)];
            var store = services.GetRequiredService<IOptionsMonitor<ShardStoreOptions>>().Get(space);
            return new RowShape(typeof(TRow), store.Serializer);
        });
        builder.Services.AddKeyedSingleton(serviceKey, (services, _) =>
        {
            var shape = services.GetRequiredKeyedService<RowShape>(serviceKey);
            var source = PostgreSqlEngineFactory.FindSource(services, connection, "projection")
                ?? throw new InvalidOperationException(
                    $"The projection {builder.FullName} has no database: pass a connection, or register an"
                        + " NpgsqlDataSource.");
            return new ProjectedTable(source, builder.FullName, table, keyColumn, shape);
        });
        return builder.To(services =>
        {
            var shape = services.GetRequiredKeyedService<RowShape>(serviceKey);
            return new TableProjection<TState>(
                services.GetRequiredKeyedService<ProjectedTable>(serviceKey),
                (key, state) => shape.ValuesOf(map(key, state)));
        });
    }
}
