namespace Divvy.Core.Health;

/// <summary>An instance that has a session but that callers cannot reach.</summary>
/// <param name="Failed">How many callers cannot reach it.</param>
/// <param name="Reached">How many can.</param>
/// <param name="IsEvicted">Whether its shards move away. False if the fault may be the callers' own.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct UnreachableInstance(int Failed, int Reached, bool IsEvicted);
