using Divvy.Consensus.Raft;
using Divvy.Store.Replication;

namespace Divvy.Store.Node;

/// <summary>Carries requests between the servers that host the members. They use the peer connections, with their
/// authentication, and never reach the log. Thread-safe.</summary>
internal sealed class GuestRequests(Replica replica)
{
    /// <summary>No <see cref="LeaderQuestion"/> begins with this byte; earlier versions reject it.</summary>
    private const byte Marker = 0x50;

    public Func<ReadOnlyMemory<byte>, byte[]>? Handler { get; set; }

    public static bool IsRequest(ReadOnlyMemory<byte> data) => data.Span is [Marker, ..];

    public ReadOnlyMemory<byte> Respond(ReadOnlyMemory<byte> request) =>
        (Handler ?? throw new InvalidOperationException("the member's server has not started"))(request[1..]);

    /// <summary>Null: the member is not connected, or has rejected the request.</summary>
    public async Task<ReadOnlyMemory<byte>?> AskAsync(NodeId member, byte[] body, CancellationToken cancellationToken)
    {
        try
        {
            return await replica.AskPeerAsync(member, (byte[])[Marker, .. body], cancellationToken)
                .ConfigureAwait(false);
        }
        catch (PeerUnavailableException)
        {
            return null;
        }
    }
}
