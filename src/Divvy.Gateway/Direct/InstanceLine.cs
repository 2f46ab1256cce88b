using System.Net;
using System.Net.Sockets;
using Divvy.Gateway.Instances;

namespace Divvy.Gateway.Direct;

/// <summary>The connections to one instance. Thread-safe.</summary>
/// <param name="target">Where it is.</param>
/// <param name="limits">Its size, in which streams do not count.</param>
internal sealed class InstanceLine(DnsEndPoint target, ForwardingLimits limits)
{
    /// <summary>Shorter than servers keep idle connections: Kestrel does for 130 s, some proxies for 60.</summary>
    private const long LongestIdleMs = 45_000;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    private readonly Stack<OwnerConnection> idle = new();
    private readonly HashSet<OwnerConnection> busy = [];

    /// <summary>An open connection; null: there are as many as may be, or the instance takes none.</summary>
    public async ValueTask<OwnerConnection?> TakeAsync(long deadlineMs)
    {
        lock (busy)
        {
            while (idle.TryPop(out var known))
            {
                if (Environment.TickCount64 - known.IdleSinceMs < LongestIdleMs)
                {
                    known.DeadlineMs = deadlineMs;
                    busy.Add(known);
                    return known;
                }
                known.Dispose();
            }
            if (busy.Count >= limits.MaxConnections)
                return null;
        }
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using var patience = new SafeTimeout(ConnectTimeout, TimeProvider.System);
        try
        {
            await socket.ConnectAsync(target, patience.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            socket.Dispose();
            return null;
        }
        var connection = new OwnerConnection(socket, Detach)
        {
            DeadlineMs = deadlineMs,
            MaxHeadBytes = limits.MaxHeaderBytes,
        };
        lock (busy)
            busy.Add(connection);
        return connection;
    }

    /// <summary>Gives one back.</summary>
    public void Return(OwnerConnection connection, bool isUsable)
    {
        lock (busy)
        {
            busy.Remove(connection);
            isUsable &= idle.Count < limits.MaxConnections;
            if (isUsable)
            {
                connection.IdleSinceMs = Environment.TickCount64;
                idle.Push(connection);
            }
        }
        if (!isUsable)
            connection.Dispose();
    }

    /// <summary>Ends the connections whose answers are late or abandoned, and those that nobody has used for long.
    /// </summary>
    /// <returns>How many answers were late.</returns>
    public int Sweep(long nowMs, Func<OwnerConnection, bool> isAbandoned)
    {
        lock (busy)
        {
            var late = busy.Where(IsLate).ToList();
            late.ForEach(connection => connection.Dispose());
            if (idle.Any(IsStale))
            {
                var all = idle.Reverse().ToList();
                idle.Clear();
                all.Where(connection => !IsStale(connection)).ToList().ForEach(idle.Push);
                all.Where(IsStale).ToList().ForEach(connection => connection.Dispose());
            }
            return late.Count;

            bool IsLate(OwnerConnection connection) =>
                connection.DeadlineMs is > 0 and var deadline && (deadline <= nowMs || isAbandoned(connection))
                // Its response may have begun in the meantime.
                && connection.DeadlineMs > 0;

            bool IsStale(OwnerConnection connection) => nowMs - connection.IdleSinceMs >= LongestIdleMs;
        }
    }

    public void Close()
    {
        lock (busy)
        {
            foreach (var connection in busy.Concat(idle))
                connection.Dispose();
            idle.Clear();
        }
    }

    /// <summary>Stops counting a connection whose response has become a stream.</summary>
    private void Detach(OwnerConnection connection)
    {
        lock (busy)
            busy.Remove(connection);
    }
}
