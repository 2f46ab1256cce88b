namespace Divvy.EntityFrameworkCore;

/// <summary>The highest version of one entity that a table has received. It keeps a former owner's late write out.
/// </summary>
/// <remarks>It is public and not sealed, because compiled models name it and proxies derive from it.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public class ProjectionVersion
{
    /// <summary>The projection's full name.</summary>
    public virtual string Projection { get; set; } = "";

    /// <summary>The hash of the entity's key.</summary>
    public virtual long Hash { get; set; }

    /// <summary>Stands for the key, which a database might compare without case, or find too long for an index.
    /// </summary>
    public virtual Guid Digest { get; set; }

    /// <summary>The version of the entity's last change.</summary>
    public virtual long Version { get; set; }

    /// <summary>The entity's key; null: the entity is deleted.</summary>
    public virtual string? Key { get; set; }
}
