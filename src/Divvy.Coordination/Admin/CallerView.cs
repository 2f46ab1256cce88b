namespace Divvy.Coordination.Admin;

/// <summary>The identity and roles of a caller.</summary>
public sealed record CallerView(string Name, IReadOnlyList<string> Roles);
