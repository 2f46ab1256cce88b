namespace Divvy.Lab.Bridging;

/// <summary>What the network does in one direction.</summary>
/// <param name="Latency">How much later every byte arrives. Bytes behind it travel meanwhile.</param>
/// <param name="Bandwidth">For all connections together.</param>
/// <param name="IsPartitioned">Nothing arrives. What was sent does afterwards, as TCP would send it again.</param>
internal sealed record LinkShape(TimeSpan Latency = default, Bandwidth Bandwidth = default, bool IsPartitioned = false)
{
    public bool HoldsBack => IsPartitioned || Latency > TimeSpan.Zero;
}
