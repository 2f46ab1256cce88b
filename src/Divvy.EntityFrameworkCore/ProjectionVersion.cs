namespace Divvy.EntityFrameworkCore;

/// <summary>The highest version of one entity that a table has received. It keeps a former owner's late write out.
/// </summary>
internal sealed class ProjectionVersion
{
    /// <summary>The projection's full name.</summary>
    public required string Projection { get; init; }

    public required long Hash { get; init; }

    /// <summary>Stands for the key, which a database might compare without case, or find too long for an index.
    /// </summary>
    public required Guid Digest { get; init; }

    public long Version { get; set; }

    /// <summary>Null: the entity is deleted.</summary>
    public string? Key { get; set; }
}
