using Divvy.Client.Storage;
using Divvy.PostgreSql;
using Npgsql;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Extension methods that keep the values of a <see cref="ShardStore"/> in PostgreSQL.</summary>
public static class PostgreSqlShardStoreExtensions
{
    /// <summary>Keeps the values of every <see cref="ShardStore"/> of the application in PostgreSQL.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="connection">A connection string, or the name of one in the configuration or of a keyed
    /// <see cref="NpgsqlDataSource"/>. Default: <c>Divvy:Store:ConnectionString</c>, or else the application's
    /// <see cref="NpgsqlDataSource"/>.</param>
    public static IServiceCollection AddPostgreSqlShardStore(
        this IServiceCollection services, string? connection = null) =>
        services.Configure<ShardStoreOptions>(options => options.Engine = provider => connection is null
            ? PostgreSqlEngineFactory.Create(provider, options)
            : PostgreSqlEngineFactory.Create(provider, connection, options.Schema));
}
