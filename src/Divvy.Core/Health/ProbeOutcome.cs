namespace Divvy.Core.Health;

/// <summary>What one caller has found out about the application port of one instance.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ProbeOutcome
{
    /// <summary>The port accepts its connections.</summary>
    Reached,

    /// <summary>A connection failed. This asks the other callers to probe, and is not a vote.</summary>
    Suspected,

    /// <summary>Connections kept failing for long enough that the other callers have reported too.</summary>
    Unreachable,
}
