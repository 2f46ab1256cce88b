namespace Divvy.Access.Audit;

/// <summary>An action that a user performed or attempted.</summary>
/// <param name="Time">By the server's clock.</param>
/// <param name="User">Who.</param>
/// <param name="Address">From where.</param>
/// <param name="Server">Through which server.</param>
/// <param name="Namespace">Null: in none.</param>
/// <param name="Verb">The action, such as <c>drain</c>.</param>
/// <param name="Detail">To what, and with which settings.</param>
/// <param name="Outcome"><c>done</c>, or <c>failed</c>: an error occurred, or the caller disconnected first.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AuditEntry(
    DateTimeOffset Time,
    string User,
    string Address,
    string Server,
    string? Namespace,
    string Verb,
    string Detail,
    string Outcome);
