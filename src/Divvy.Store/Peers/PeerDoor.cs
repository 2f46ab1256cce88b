using System.Net.Sockets;
using Divvy.Consensus.Raft;
using Divvy.Store.Replication;

namespace Divvy.Store.Peers;

/// <summary>For a process that listens in the place of its member, and finds the other members itself. Serves one
/// member at a time. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PeerDoor
{
    /// <summary>How many bytes <see cref="IsPeer"/> needs.</summary>
    public const int FirstBytes = 4;

    private readonly Lock gate = new();
    private readonly Dictionary<NodeId, Uri> found = [];
    private IReadOnlyList<PeerAddress> peers = [];
    private (PeerListener Listener, PeerRegistry Registry)? member;

    /// <summary>Tells a member's connection, which begins with the length of a hello or with zeros, from text and from
    /// a record of TLS.</summary>
    public static bool IsPeer(ReadOnlySpan<byte> first) => first is [_, _, _, 0, ..] and not [0x16, 3, > 0, ..];

    /// <summary>Takes a connection of which nothing was read; closes it while there is no member.</summary>
    public void Accept(Socket connection)
    {
        lock (gate)
        {
            if (member is { } open)
                open.Listener.Serve(connection);
            else
                connection.Dispose();
        }
    }

    /// <summary>Overrides a member's address in the log, which cannot be updated after a majority has moved.</summary>
    public void Locate(ulong peer, Uri url)
    {
        var id = new NodeId(peer);
        lock (gate)
        {
            if (found.GetValueOrDefault(id) == url || !peers.Any(one => one.Id == id))
                return;
            found[id] = url;
            SetPeers(peers);
        }
    }

    internal void Open(PeerListener listener, PeerRegistry registry)
    {
        lock (gate)
            member = (listener, registry);
    }

    internal void SetPeers(IReadOnlyList<PeerAddress> logged)
    {
        lock (gate)
        {
            peers = logged;
            foreach (var gone in found.Keys.Except(peers.Select(peer => peer.Id)).ToList())
                found.Remove(gone);
            member?.Registry.SetPeers(
                [.. peers.Select(peer => found.TryGetValue(peer.Id, out var url) ? peer with { Urls = [url] } : peer)]);
        }
    }

    internal void Close()
    {
        lock (gate)
            (member, peers) = (null, []);
    }
}
