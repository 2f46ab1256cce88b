using System.Net;
using System.Net.Sockets;

namespace Divvy.Commands.Processes;

/// <summary>Finds runs of loopback ports that nothing listens on. They are below the kernel's ephemeral range, so a
/// server that restarts finds its port free. Thread-safe.</summary>
/// <remarks>A port stays free until its server has started, so probing alone could return it twice. Each process
/// therefore reserves blocks of ports until it exits, by holding the UDP port with a block's first number.</remarks>
internal static class FreePort
{
    /// <summary>Above 10080, which browsers refuse.</summary>
    private const int First = 10_100;

    private const int BlockSize = 100;
    private const int Blocks = 219;
    private const int MaxAttempts = 1_000;

    private static readonly Lock gate = new();
    private static readonly List<Socket> reservations = [];

    /// <summary>The reserved ports that were not returned yet.</summary>
    private static (int Next, int End) unused;

    /// <summary>The first of <paramref name="count"/> ports in a row; <paramref name="preferred"/> if they are free.
    /// </summary>
    public static int Find(int count = 1, int? preferred = null)
    {
        if (preferred is { } wanted && Enumerable.Range(wanted, count).All(CanListen))
            return wanted;
        lock (gate)
        {
            for (var attempt = 0; attempt < MaxAttempts; attempt++)
            {
                if (unused.Next + count > unused.End && !TryReserve((count + BlockSize - 1) / BlockSize))
                    continue;
                var port = unused.Next;
                unused.Next += count;
                if (Enumerable.Range(port, count).All(CanListen))
                    return port;
            }
        }

        throw new InvalidOperationException(
            $"no {count} free ports in a row between {First} and {First + (Blocks * BlockSize)}");
    }

    /// <summary>Whether nothing listens on a port of loopback.</summary>
    public static bool CanListen(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static bool TryReserve(int blocks)
    {
        var first = First + (BlockSize * Random.Shared.Next(Blocks - blocks + 1));
        List<Socket> held = [];
        try
        {
            for (var block = 0; block < blocks; block++)
            {
                held.Add(new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp));
                held[^1].Bind(new IPEndPoint(IPAddress.Loopback, first + (block * BlockSize)));
            }
        }
        catch (SocketException)
        {
            held.ForEach(socket => socket.Dispose());
            return false;
        }

        reservations.AddRange(held);
        unused = (first, first + (blocks * BlockSize));
        return true;
    }
}
