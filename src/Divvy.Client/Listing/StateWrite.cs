using Divvy.Rpc.Sharding;

namespace Divvy.Client.Listing;

/// <summary>The result of writing a shard's state.</summary>
/// <param name="Outcome">Whether the state was written, had changed since it was read, or was rejected because the
/// writer does not own the shard in that generation.</param>
/// <param name="StateRevision">The revision of the current state. Not set if the write was rejected.</param>
/// <param name="Present">The current state, if it had changed.</param>
/// <param name="Reason">A human-readable reason, if the write was rejected.</param>
public sealed record StateWrite(
    StateWriteOutcome Outcome, long StateRevision, ReadOnlyMemory<byte> Present, string Reason)
{
    internal static StateWrite From(WriteShardStateResponse response)
    {
        var outcome = response.Outcome switch
        {
            ShardStateOutcome.ShardStateWritten => StateWriteOutcome.Written,
            ShardStateOutcome.ShardStateChanged => StateWriteOutcome.Changed,
            _ => StateWriteOutcome.Refused,
        };
        return new StateWrite(outcome, response.StateRevision, response.State.Memory, response.Reason);
    }
}
