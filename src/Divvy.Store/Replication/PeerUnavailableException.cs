namespace Divvy.Store.Replication;

/// <summary>A member could not be asked, or went away before it responded.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PeerUnavailableException(string message, Exception? cause = null) : Exception(message, cause);
