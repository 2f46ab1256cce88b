namespace Divvy.Gateway.Instances;

/// <summary>How requests to one instance have fared of late.</summary>
internal sealed class InstanceStanding(TimeProvider time)
{
    /// <summary>Connections that did not come about.</summary>
    public InstanceBreaker Refuses { get; } = new(time);

    /// <summary>Requests that were taken and not answered.</summary>
    public InstanceBreaker Hangs { get; } = new(time);

    public Http2Probe Http2 { get; } = new();

    public bool IsGood => !Refuses.IsOpen && !Hangs.IsOpen;

    public void Answered()
    {
        Refuses.Answered();
        Hangs.Answered();
    }
}
