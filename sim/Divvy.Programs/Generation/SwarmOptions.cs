namespace Divvy.Programs.Generation;

/// <summary>What the caller fixes about a generated script.</summary>
public sealed record SwarmOptions
{
    /// <summary>False: the script is for real processes. It then always has faults, but only those that they support.</summary>
    public bool IsSimulated { get; init; } = true;

    /// <summary>Whether some nodes run the former release. The script then has no code that only this checkout can run again.</summary>
    public bool HasFormerRelease { get; init; }

    /// <summary>Scripts of different rounds have different entities, so they can share a cluster.</summary>
    public int Round { get; init; }

    /// <summary>The time in which steps begin.</summary>
    public TimeSpan Length { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>About how many programs it has.</summary>
    public int Programs { get; init; } = 300;
}
