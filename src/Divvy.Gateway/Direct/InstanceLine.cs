using System.Net;
using System.Net.Sockets;

namespace Divvy.Gateway.Direct;

/// <summary>The connections to one instance. Thread-safe.</summary>
/// <param name="target">Where it is.</param>
/// <param name="limit">The most connections.</param>
internal sealed class InstanceLine(DnsEndPoint target, int limit)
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
            if (busy.Count >= limit)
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
        var connection = new OwnerConnection(socket) { DeadlineMs = deadlineMs };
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
            if (isUsable)
            {
                connection.IdleSinceMs = Environment.TickCount64;
                idle.Push(connection);
            }
        }
        if (!isUsable)
            connection.Dispose();
    }

    /// <summary>Ends the connections whose answers are late, and those that nobody has used for long.</summary>
    /// <returns>How many answers were late.</returns>
    public int Sweep(long nowMs)
    {
        lock (busy)
        {
            var late = busy.Where(one => one.DeadlineMs is > 0 and var deadline && deadline <= nowMs).ToList();
            late.ForEach(connection => connection.Dispose());
            if (idle.Any(IsStale))
            {
                var all = idle.Reverse().ToList();
                idle.Clear();
                all.Where(connection => !IsStale(connection)).ToList().ForEach(idle.Push);
                all.Where(IsStale).ToList().ForEach(connection => connection.Dispose());
            }
            return late.Count;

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
}
