using System.Net;
using System.Net.Sockets;

namespace Divvy.TestKit;

/// <summary>Finds loopback ports that nothing listens on. Thread-safe.</summary>
/// <remarks>The ports are below the kernel's ephemeral range, so a server that restarts does not find its port in use as
/// a client's source port. Test processes run side by side, so each one reserves blocks of ports until it exits, by
/// holding the first port of a block. No port is given twice.</remarks>
public static class FreePort
{
    /// <summary>Above 10080, which browsers refuse.</summary>
    private const int First = 10_100;

    private const int BlockSize = 100;
    private const int Blocks = 219;
    private const int MaxAttempts = 1_000;

    private static readonly Lock gate = new();
    private static readonly List<Socket> reservations = [];
    private static readonly Queue<int> reserved = [];

    public static int Probe()
    {
        lock (gate)
        {
            for (var attempt = 0; attempt < MaxAttempts; attempt++)
            {
                if (!reserved.TryDequeue(out var port))
                {
                    TryReserveBlock();
                    continue;
                }

                using var listener = TryListen(port);
                if (listener is not null)
                    return port;
            }
        }
        throw new InvalidOperationException($"no free port from {First} on after {MaxAttempts} attempts");
    }

    /// <summary>Returns a port for nodes that take the following ports when it is in use. Nobody else is given those.</summary>
    public static int ProbeSeries()
    {
        lock (gate)
        {
            reserved.Clear();
            var first = Probe();
            reserved.Clear();
            return first;
        }
    }

    private static void TryReserveBlock()
    {
        var first = First + (BlockSize * Random.Shared.Next(Blocks));
        if (TryListen(first) is not { } reservation)
            return;
        reservations.Add(reservation);
        for (var port = first + 1; port < first + BlockSize; port++)
            reserved.Enqueue(port);
    }

    private static Socket? TryListen(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            socket.Listen();
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }
}
