using Divvy.Client.Storage;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Divvy.PostgreSql;

/// <summary>Finds the database that the application means.</summary>
internal sealed class PostgreSqlEngineFactory : IStateEngineFactory
{
    IStateEngine IStateEngineFactory.Create(IServiceProvider services, ShardStoreOptions options) =>
        Create(services, options.ConnectionString, options.Schema);

    /// <exception cref="InvalidOperationException">There is no such database.</exception>
    public static PostgreSqlEngine Create(IServiceProvider services, string? connection, string schema)
    {
        var logger = services.GetService<ILogger<ShardStore>>()?.Escaped() ?? (ILogger)NullLogger.Instance;
        var statements = new Statements(schema);
        connection = connection?.Trim();
        var shared = string.IsNullOrEmpty(connection)
            ? services.GetService<NpgsqlDataSource>() ?? throw new InvalidOperationException(
                "AddPostgreSqlShardStore has no database: pass a connection string, set Divvy:Store:ConnectionString,"
                    + " or register an NpgsqlDataSource.")
            : services.GetKeyedService<NpgsqlDataSource>(connection);
        if (shared is not null)
            return new(new Database(shared, isOwned: false), statements, logger);
        var text = services.GetService<IConfiguration>()?.GetConnectionString(connection!) ?? connection!;
        return new(new Database(NpgsqlDataSource.Create(Parse(text)), isOwned: true), statements, logger);
    }

    /// <summary>Takes Npgsql's form, and the URL that hosting providers hand out. No message repeats the text, which
    /// can contain a password.</summary>
    internal static NpgsqlConnectionStringBuilder Parse(string text)
    {
        var isUrl = text.StartsWith("postgres://", StringComparison.OrdinalIgnoreCase)
            || text.StartsWith("postgresql://", StringComparison.OrdinalIgnoreCase);
        if (!isUrl && !text.Contains('=', StringComparison.Ordinal))
        {
            var name = text.All(letter => char.IsLetterOrDigit(letter) || letter is '-' or '_' or '.') ? text : "NAME";
            throw new InvalidOperationException(
                $"The ShardStore's database is not configured: set ConnectionStrings:{name}, such as"
                    + " \"Host=localhost;Database=app;Username=app;Password=...\".");
        }

        try
        {
            var settings = isUrl ? FromUrl(new Uri(text)) : new NpgsqlConnectionStringBuilder(text);
            settings.ApplicationName ??= "Divvy";
            return string.IsNullOrWhiteSpace(settings.Host) ? throw new FormatException("It has no Host.") : settings;
        }
        catch (Exception failure) when (failure is ArgumentException or FormatException or KeyNotFoundException)
        {
            throw new InvalidOperationException($"The ShardStore's connection string is invalid. {failure.Message}");
        }
    }

    private static NpgsqlConnectionStringBuilder FromUrl(Uri url)
    {
        var settings = new NpgsqlConnectionStringBuilder
        {
            Host = url.IdnHost,
            Port = url.Port > 0 ? url.Port : NpgsqlConnection.DefaultPort,
        };
        var user = url.UserInfo.Split(':', 2);
        (settings.Username, settings.Password) = (Unescape(user[0]), Unescape(user.ElementAtOrDefault(1)));
        settings.Database = Unescape(url.AbsolutePath.TrimStart('/'));
        foreach (var pair in url.Query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = pair.Split('=', 2);
            var (name, value) = (Unescape(parts[0]) ?? "", Unescape(parts.ElementAtOrDefault(1)));
            _ = name switch
            {
                "sslmode" => settings["SSL Mode"] = value?.Replace("-", "", StringComparison.Ordinal),
                "sslrootcert" => settings["Root Certificate"] = value,
                "connect_timeout" => settings["Timeout"] = value,
                _ => settings[name.Replace('_', ' ')] = value,
            };
        }

        return settings;
    }

    private static string? Unescape(string? text) => string.IsNullOrEmpty(text) ? null : Uri.UnescapeDataString(text);
}
