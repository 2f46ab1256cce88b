using System.Threading.Channels;
using Divvy.Core.Assignment;
using Divvy.Core.Hosting;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Hosting.Session;

/// <summary>Reduces the messages of a move for a server with <see cref="Registered.TakesBatches"/>. A message costs
/// both sides much more than an acknowledgement in it does.</summary>
internal static class AckBatching
{
    /// <summary>Keeps a message small, so that no heartbeat waits long behind it.</summary>
    public const int MaxAcks = 256;

    /// <summary>Whether a server can do anything with an acknowledgement.</summary>
    /// <param name="ack">The acknowledgement.</param>
    /// <param name="newest">The newest role that the instance has for the shard.</param>
    public static bool IsNeeded(HostAck ack, RoleAssignment? newest) => ack.Kind switch
    {
        AckKind.Dropped => false,
        AckKind.Ready when newest?.Revision == ack.Revision => newest.Role == ShardRole.Preparing,
        _ => true,
    };

    /// <summary>Adds to an acknowledgement those that are queued right behind it. It never waits for more.</summary>
    public static void Fill(InstanceMessage message, ChannelReader<InstanceMessage> queue)
    {
        if (message.Acknowledge is null)
            return;
        while (message.MoreAcks.Count < MaxAcks - 1 && queue.TryPeek(out var next) && next.Acknowledge is { } ack)
        {
            queue.TryRead(out _);
            message.MoreAcks.Add(ack);
        }
    }
}
