using Divvy.Client.Storage;
using Divvy.PostgreSql.Connections;
using Divvy.Rpc.Tls;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Divvy.PostgreSql;

/// <summary>Finds the database that the application means.</summary>
internal sealed class PostgreSqlEngineFactory : IStateEngineFactory
{
    private const string StoreName = "ShardStore";

    IStateEngine IStateEngineFactory.Create(IServiceProvider services, ShardStoreOptions options) =>
        Create(services, options);

    /// <exception cref="InvalidOperationException">There is no such database.</exception>
    public static PostgreSqlEngine Create(IServiceProvider services, ShardStoreOptions options) => Create(
        services, ConnectionOf(options), options.Schema, () => ConnectionOf(options.ReadAgain?.Invoke() ?? options));

    /// <exception cref="InvalidOperationException">There is no such database.</exception>
    public static PostgreSqlEngine Create(
        IServiceProvider services, string? connection, string schema, Func<string?>? readAgain = null)
    {
        var logger = services.GetService<ILogger<ShardStore>>()?.Escaped() ?? (ILogger)NullLogger.Instance;
        var statements = new Statements(schema);
        var source = FindSource(services, connection, StoreName, readAgain) ?? throw new InvalidOperationException(
            "AddPostgreSqlShardStore has no database: pass a connection string, set Divvy:Store:ConnectionString,"
                + " or register an NpgsqlDataSource.");
        return new(new Database(source), statements, logger);
    }

    /// <summary>Finds a database by its connection string, or by the name of one or of a keyed data source. Without
    /// either it is the application's data source, or null if that has none.</summary>
    /// <exception cref="InvalidOperationException">The connection string is missing or invalid.</exception>
    public static IPrimarySource? FindSource(
        IServiceProvider services, string? connection, string owner, Func<string?>? readAgain = null)
    {
        connection = connection?.Trim();
        if (string.IsNullOrEmpty(connection))
            return services.GetService<NpgsqlDataSource>() is { } only ? new SharedSource(only) : null;
        if (services.GetKeyedService<NpgsqlDataSource>(connection) is { } keyed)
            return new SharedSource(keyed);
        var configuration = services.GetService<IConfiguration>();
        return new RotatingSource(Resolve(connection), () => Resolve(readAgain?.Invoke()?.Trim() ?? connection));

        NpgsqlConnectionStringBuilder Resolve(string text) =>
            Parse(configuration?.GetConnectionString(text) ?? text, owner);
    }

    /// <exception cref="InvalidOperationException">The connection string is invalid.</exception>
    public static Database Connect(string connection) => new(new OwnSource(Parse(connection)));

    /// <summary>Takes Npgsql's form, and the URLs and <c>key=value</c> strings of libpq. No message repeats the text,
    /// which can contain a password.</summary>
    internal static NpgsqlConnectionStringBuilder Parse(string text, string owner = StoreName)
    {
        if (!LibpqSyntax.IsUrl(text) && !text.Contains('=', StringComparison.Ordinal))
        {
            var name = text.All(letter => char.IsLetterOrDigit(letter) || letter is '-' or '_' or '.') ? text : "NAME";
            throw new InvalidOperationException(
                $"The {owner}'s database is not configured: set ConnectionStrings:{name}, such as"
                    + " \"Host=localhost;Database=app;Username=app;Password=...\".");
        }

        try
        {
            var settings = LibpqSyntax.Read(text) is { } parameters
                ? new LibpqSettings(parameters, Environment.GetEnvironmentVariable).ToNpgsql()
                : new NpgsqlConnectionStringBuilder(text);
            settings.ApplicationName ??= "Divvy";
            return settings.Host?.Trim(',', ' ') is [_, ..] ? settings : throw new FormatException("It has no Host.");
        }
        catch (Exception failure)
            when (failure is ArgumentException or FormatException or KeyNotFoundException or OverflowException)
        {
            throw new InvalidOperationException($"The {owner}'s connection string is invalid. {failure.Message}");
        }
    }

    private static string? ConnectionOf(ShardStoreOptions options)
    {
        if (string.IsNullOrWhiteSpace(options.ConnectionStringFile))
            return options.ConnectionString;
        var text = SmallFile.ReadText(options.ConnectionStringFile);
        return string.IsNullOrWhiteSpace(text)
            ? throw new InvalidOperationException($"{options.ConnectionStringFile} contains no connection string.")
            : text;
    }
}
