using Xunit;

namespace Divvy.TestKit;

/// <summary>A fact that needs programs; skipped, with a reason that cannot be overlooked, where one is missing.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class InstalledFactAttribute : FactAttribute
{
    private const string Postgres = "/usr/lib/postgresql";

    public InstalledFactAttribute(params string[] programs)
    {
        if (programs.FirstOrDefault(program => Find(program) is null) is { } missing)
            Skip = $"NOT TESTED: {missing} is missing; eng/install-peers.sh installs it";
    }

    private static string RabbitMq => Path.Combine(
        Environment.GetEnvironmentVariable("RABBITMQ_PREFIX")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache/divvy/rabbitmq"),
        "bin");

    /// <summary>On the PATH, where Debian keeps PostgreSQL's and PgBouncer's, or where RabbitMQ is installed for the
    /// tests. <c>PGBIN</c> names the folder of another version of PostgreSQL.</summary>
    public static string? Find(string program) =>
        (Directory.Exists(Postgres) ? Directory.GetDirectories(Postgres) : []).Select(version => Path.Combine(version, "bin"))
        .Prepend(Environment.GetEnvironmentVariable("PGBIN") is [_, ..] chosen && IsOfPostgres(program) ? chosen : Postgres)
        .Concat((Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)).Append("/usr/sbin").Append(RabbitMq)
        .Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);

    private static bool IsOfPostgres(string program) =>
        program is "initdb" or "postgres" or "psql" || program.StartsWith("pg_", StringComparison.Ordinal);
}
