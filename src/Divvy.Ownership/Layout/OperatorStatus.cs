namespace Divvy.Coordination.Layout;

/// <summary>The status that an operator sets for an instance.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum OperatorStatus
{
    /// <summary>It keeps its shards and gets no new ones.</summary>
    Cordoned,

    /// <summary>Its shards move away and it gets no new ones.</summary>
    Draining,
}
