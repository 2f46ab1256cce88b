namespace Divvy.Coordination.Mirror;

/// <summary>A session key that changed: null before: a session began; null after: it was closed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InstanceChange(MirroredInstance? Before, MirroredInstance? After);
