using Divvy.Client.Framing;

namespace Divvy.Client.Tunnels.Serving;

/// <summary>Sends the frames of one tunneled response, within the window that the receiver has granted.
/// <see cref="Abort"/> and <see cref="Grant"/> are thread-safe; use the other members from one thread at a time.
/// </summary>
internal sealed class ResponseSender(ServedTunnel connection, uint number)
{
    private const int MaxHeldBytes = 4096;

    private readonly Lock gate = new();

    // Not disposed: it has no timer, and its token may outlive the request.
    private readonly CancellationTokenSource aborted = new();
    private TaskCompletionSource? granted;
    private long credit = TunnelProtocol.WindowBytes;

    public CancellationToken Aborted => aborted.Token;

    public bool IsAborted => aborted.IsCancellationRequested;

    public bool HasEnded { get; private set; }

    /// <summary>The bytes of the body that were sent.</summary>
    public long SentBytes { get; private set; }

    /// <summary>Sends the head, which does not count against the window.</summary>
    public void SendHead(ReadOnlySpan<byte> head)
    {
        while (!head.IsEmpty)
        {
            var count = Math.Min(head.Length, Frame.PieceBytes);
            connection.Writer.Write(FrameKind.Response, number, default, head[..count]);
            head = head[count..];
        }
    }

    /// <summary>Queues the head and the start of the body without sending them, because the end usually follows at
    /// once. The receiver then gets the whole response in one read. False: they are too large.</summary>
    public bool TryHold(ReadOnlySpan<byte> head, ReadOnlySpan<byte> body)
    {
        if (head.Length + body.Length > MaxHeldBytes)
            return false;
        lock (gate)
        {
            connection.Writer.Write(FrameKind.Response, number, head, body, isHeld: true);
            credit -= body.Length;
            SentBytes += body.Length;
        }

        connection.FlushSoon();
        return true;
    }

    /// <summary>Sends as much of the body as the window allows, and leaves the rest in <paramref name="rest"/>.
    /// </summary>
    /// <returns>A task that completes when more can be sent, or null if nothing is left to send.</returns>
    public Task? SendBody(ref Memory<byte> rest)
    {
        lock (gate)
        {
            while (!rest.IsEmpty && !IsAborted)
            {
                var count = (int)Math.Min(credit, Math.Min(rest.Length, Frame.PieceBytes));
                if (count == 0)
                {
                    granted = new(TaskCreationOptions.RunContinuationsAsynchronously);
                    return granted.Task;
                }
                connection.Writer.Write(FrameKind.Response, number, default, rest.Span[..count]);
                credit -= count;
                SentBytes += count;
                rest = rest[count..];
            }
            return null;
        }
    }

    /// <summary>Tells the receiver that the response is complete, unless it was told before.</summary>
    public void End()
    {
        if (!HasEnded)
            connection.TryEnd(number, FrameKind.End);
        HasEnded = true;
    }

    /// <summary>Widens the window.</summary>
    public void Grant(int bytes)
    {
        lock (gate)
        {
            credit += Math.Max(bytes, 0);
            granted?.TrySetResult();
        }
    }

    /// <summary>Cancels the response, unless it has ended.</summary>
    public void Abort()
    {
        if (!connection.TryEnd(number, FrameKind.Cancel))
            return;
        // The token's callbacks are the application's, so they must not run on the tunnel's thread.
        _ = aborted.CancelSafelyAsync();
        Grant(0);
    }
}
