using System.Collections.Immutable;

namespace Divvy.Core.Planning;

/// <summary>Everything a plan depends on. The order of instances and shards does not matter, but sorted shards plan
/// faster.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PlanningInput
{
    public PlannerPolicy Policy { get; init; } = new();

    /// <summary>Whether loads became uneven only just now, or at an unknown time. If so, shards that are balanced by
    /// count do not move.</summary>
    public bool AreLoadsNew { get; init; }

    /// <summary>The live instances, each id once.</summary>
    public required ImmutableArray<PlanningInstance> Instances { get; init; }

    /// <summary>The shards, each id once.</summary>
    public required ImmutableArray<PlanningShard> Shards { get; init; }
}
