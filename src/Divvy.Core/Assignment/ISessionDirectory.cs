using Divvy.Core.Identity;

namespace Divvy.Core.Assignment;

/// <summary>A server's view of the sessions. It can lag behind the store, so it is used only to propose a step; the
/// step's transaction compares the sessions themselves (R6).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface ISessionDirectory
{
    /// <summary>Whether the session's key is still there, attached to that session's lease.</summary>
    bool IsLive(SessionRef session);

    /// <summary>Where the session's instance serves (a base URL); null: not known.</summary>
    string? AddressOf(SessionRef session);

    /// <summary>Whether the session's instance serves a new shard only once the record marks it as served (R22). Those
    /// of the first released version serve as soon as their handlers return.</summary>
    bool WaitsToServe(SessionRef session) => true;
}
