using Divvy.Core.Identity;

namespace Divvy.Client.Requests;

/// <summary>The shard was lost before a response could be sent (R19). The endpoint's writes throw it, so that the
/// endpoint stops. It reaches nobody else.</summary>
internal sealed class OwnershipLostException(ShardId shard)
    : OperationCanceledException($"shard {shard} was lost before the response could be sent")
{
    /// <summary>False: the endpoint was not reached.</summary>
    public bool WasExecuted { get; init; } = true;
}
