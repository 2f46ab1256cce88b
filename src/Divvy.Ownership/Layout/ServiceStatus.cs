namespace Divvy.Coordination.Layout;

/// <summary>The status that an instance reports in its session key.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ServiceStatus
{
    Active,

    /// <summary>It wants to leave: its shards move away, it gets no new ones.</summary>
    Draining,
}
