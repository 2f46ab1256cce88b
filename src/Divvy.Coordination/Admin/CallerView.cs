namespace Divvy.Coordination.Admin;

/// <summary>Who the server takes a caller for.</summary>
public sealed record CallerView(string Name, IReadOnlyList<string> Roles);
