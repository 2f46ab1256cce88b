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

    /// <summary>On the PATH, or where Debian keeps PostgreSQL's and PgBouncer's.</summary>
    public static string? Find(string program) =>
        (Directory.Exists(Postgres) ? Directory.GetDirectories(Postgres) : []).Select(version => Path.Combine(version, "bin"))
        .Concat((Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)).Append("/usr/sbin")
        .Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);
}
