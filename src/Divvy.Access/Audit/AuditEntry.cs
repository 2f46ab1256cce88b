namespace Divvy.Access.Audit;

/// <summary>What somebody did, or tried to.</summary>
/// <param name="Time">By the server's clock.</param>
/// <param name="User">Who.</param>
/// <param name="Address">From where.</param>
/// <param name="Server">Through which server.</param>
/// <param name="Namespace">Null: in none.</param>
/// <param name="Verb">Such as <c>drain</c>.</param>
/// <param name="Detail">To what, and with which settings.</param>
/// <param name="Outcome"><c>done</c>, or <c>failed</c>: it ended with an error, or its caller left before the end.
/// </param>
public sealed record AuditEntry(
    DateTimeOffset Time,
    string User,
    string Address,
    string Server,
    string? Namespace,
    string Verb,
    string Detail,
    string Outcome);
