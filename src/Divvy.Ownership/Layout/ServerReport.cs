namespace Divvy.Ownership.Layout;

/// <summary>A server's response to a survey.</summary>
/// <param name="Server">Its ID.</param>
/// <param name="Version">Its version of Divvy.</param>
/// <param name="Time">Its wall clock when it responded.</param>
/// <param name="Warnings">Its open ports, each as a clause with the remedy in parentheses.</param>
/// <param name="Member">Its member of the embedded store; null: it uses an external etcd.</param>
internal sealed record ServerReport(
    string Server, string Version, DateTimeOffset Time, IReadOnlyList<string> Warnings, MemberReport? Member = null)
{
    /// <summary>Null or empty: it has none.</summary>
    public string? Zone { get; init; }

    /// <summary>Null: its version does not report roles.</summary>
    public RoleReport? Roles { get; init; }

    /// <summary>Null: nothing has scraped its metrics since its start.</summary>
    public long? SecondsSinceScrape { get; init; }
}
