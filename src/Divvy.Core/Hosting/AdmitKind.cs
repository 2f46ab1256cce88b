namespace Divvy.Core.Hosting;

/// <summary>What becomes of a request.</summary>
public enum AdmitKind
{
    /// <summary>Run it here; check <see cref="Admission.MayRelease"/> before responding, then
    /// <see cref="Admission.Leave"/>.</summary>
    Serve,

    /// <summary>It waits for this instance to become the owner (R15). The ticket is released later.</summary>
    Queue,

    /// <summary>Its routing information is newer, so it waits for an update (R16). The ticket is released
    /// later.</summary>
    Hold,

    /// <summary>Forward it, once, to the specified owner.</summary>
    Forward,

    /// <summary>421: the shard is elsewhere. The response includes the known routing information.</summary>
    Misdirected,

    /// <summary>503: this instance's session has no time left.</summary>
    Fenced,

    /// <summary>503: too many requests wait already, or this one waited too long.</summary>
    Overloaded,
}
