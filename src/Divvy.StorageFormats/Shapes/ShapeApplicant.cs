namespace Divvy.StorageFormats.Shapes;

/// <summary>An instance that asks to serve a namespace.</summary>
/// <param name="Build">What it stores.</param>
/// <param name="Session">Its session.</param>
/// <param name="Instance">Its name.</param>
internal sealed record ShapeApplicant(ShapeSet Build, long Session = 0, string Instance = "")
{
    /// <summary>The namespace's sessions, as listed after the record was read.</summary>
    public IReadOnlyCollection<long> LiveSessions { get; init; } = [];

    /// <summary>Whether an instance runs whose release of Divvy records no shapes. It counts as the first version.
    /// </summary>
    public bool HasOlderInstances { get; init; }

    /// <summary>Returns the JSON that a member has unless it is set; null: that is not known.</summary>
    public Func<TypeShape, MemberShape, string?>? FindDefault { get; init; }

    /// <summary>Null: the build's code is not at hand.</summary>
    public DefaultCheck? CheckDefault { get; init; }
}
