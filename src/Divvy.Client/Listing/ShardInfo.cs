using Divvy.Core.Identity;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Listing;

/// <summary>A snapshot of a shard in a listed namespace.</summary>
/// <param name="Shard">Its name.</param>
public sealed record ShardInfo(ShardId Shard)
{
    /// <summary>The state that an owner last wrote, or the initial state.</summary>
    public ReadOnlyMemory<byte> State { get; init; }

    /// <summary>The revision of the state. Pass it to a write that replaces this state.</summary>
    public long StateRevision { get; init; }

    /// <summary>Whether the shard is finished. It is then no longer assigned, and only its state remains.</summary>
    public bool IsFinished { get; init; }

    /// <summary>The owner, or null if there is none.</summary>
    public InstanceId? Owner { get; init; }

    /// <summary>The target of a planned move, or null if no move is in progress.</summary>
    public InstanceId? Next { get; init; }

    /// <summary>Its owner's fencing token.</summary>
    public Generation Generation { get; init; }

    internal static ShardInfo From(ListedShard message) => new(new ShardId(message.Shard))
    {
        State = message.State.Memory,
        StateRevision = message.StateRevision,
        IsFinished = message.Finished,
        Owner = Instance(message.Owner),
        Next = Instance(message.Next),
        Generation = new Generation(message.Generation),
    };

    private static InstanceId? Instance(string name) => name.Length > 0 ? new InstanceId(name) : null;
}
