using System.Net.Sockets;
using System.Security.Authentication;
using Divvy.Store.Metrics;
using Divvy.Store.Replication;

namespace Divvy.Store.Peers;

/// <summary>One connection after the hellos. Its thread reads frames and hands them to their handler, a
/// <see cref="FrameSender"/> writes, and a tick ends the connection when nothing has come for too long. None of them
/// needs the thread pool.</summary>
internal sealed class FrameConnection : IDisposable
{
    private readonly PeerSocket socket;
    private readonly FrameReader reader;
    private readonly PeerTransportOptions options;
    private readonly TimeProvider time;
    private readonly PeerCounters counters;
    private readonly FrameSender sender;
    private string? endReason;
    private long lastReceived;

    public FrameConnection(PeerSocket socket, FrameReader reader, PeerLinkContext context, PeerCounters counters)
    {
        this.socket = socket;
        this.reader = reader;
        this.counters = counters;
        options = context.Options;
        time = context.Timers;
        socket.Raw.Limit(null);
        reader.MaxPayload = options.Limits.FrameBytes;
        sender = new FrameSender(socket, options.Limits, counters, failure => End(Describe(failure)));
        counters.CountConnected();
    }

    public OutgoingLanes Lanes => sender.Lanes;

    public string Remote => socket.Remote;

    /// <summary>Reads frames on this thread until the connection ends; returns why it did.</summary>
    public string Run(IFrameHandler handler, CancellationToken cancellationToken)
    {
        Volatile.Write(ref lastReceived, time.GetTimestamp());
        using var closing = cancellationToken.Register(() => End("closed"));
        using var ticks = time.CreateTimer(_ => Tick(handler), null, TimeSpan.Zero, options.PingInterval);
        Read(handler);
        return endReason!;
    }

    /// <inheritdoc cref="FrameSender.Flush"/>
    public void Flush() => sender.Flush();

    /// <summary>Ends the connection; the first reason counts.</summary>
    public void End(string reason)
    {
        Interlocked.CompareExchange(ref endReason, reason, null);
        Lanes.Close();
        socket.Raw.Abort();
    }

    public void Dispose()
    {
        counters.CountDisconnected();
        End("closed");
        sender.Dispose();
        reader.Dispose();
        socket.Dispose();
    }

    private void Read(IFrameHandler handler)
    {
        try
        {
            int read;
            do
            {
                HandleArrived(handler);
                read = reader.Fill();
                Volatile.Write(ref lastReceived, time.GetTimestamp());
                counters.CountRead(read);
            }
            while (read > 0);
            End("the other side closed the connection");
        }
        catch (InvalidDataException failure)
        {
            End($"it sent invalid data: {failure.Message}");
        }
        catch (Exception failure) when (IsOfConnection(failure))
        {
            End(Describe(failure));
        }
    }

    private void HandleArrived(IFrameHandler handler)
    {
        HeldWakes.Begin();
        try
        {
            while (reader.TryTake(out var kind, out var payload))
                handler.OnFrame(kind, payload);
        }
        finally
        {
            HeldWakes.End();
        }
    }

    private void Tick(IFrameHandler handler)
    {
        var silence = time.GetElapsedTime(Volatile.Read(ref lastReceived));

        // After a pause of this process, the tick can run before the thread that reads.
        if (silence >= options.DeadAfter + options.Grace() && !socket.Raw.HasUnreadBytes)
            End($"nothing came from it for {silence.TotalSeconds:0.#} s");
        else
            handler.OnTick();
    }

    internal static bool IsOfConnection(Exception failure) =>
        failure is IOException or SocketException or ObjectDisposedException or AuthenticationException;

    internal static string Describe(Exception failure) => failure switch
    {
        IOException { InnerException: SocketException inner } => inner.Message,
        _ => failure.Message,
    };
}
