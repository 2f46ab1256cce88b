namespace Divvy.Coordination.Layout;

/// <summary>The load on one server's instances. It is kept in the store so that any server can plan with it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LoadRecord
{
    public IReadOnlyList<SessionLoadRecord> Sessions { get; init; } = [];
}
