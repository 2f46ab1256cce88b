using System.Buffers.Binary;
using Divvy.Client.IO;

namespace Divvy.Client.Tunnels.Sending;

/// <summary>A response that comes out of a tunnel: the length of its head in four bytes, the head, and the body, as
/// which it is read. Thread-safe for the tunnel and one reader.</summary>
internal sealed class IncomingResponse(Tunnel tunnel, uint number) : SequentialStream
{
    private const int MaxUnreadBytes = sizeof(int) + TunnelProtocol.MaxResponseHeadBytes + TunnelProtocol.WindowBytes;

    private readonly Lock gate = new();
    private readonly TaskCompletionSource<IncomingHead> head = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private CancellationTokenRegistration cancellation;
    private TaskCompletionSource? arrival;
    private byte[] buffer = [];
    private int start;
    private int end;
    private int ungranted;
    private bool isComplete;
    private string? failure;

    public Task<IncomingHead> WaitAsync(CancellationToken cancellationToken)
    {
        var registration = cancellationToken.UnsafeRegister(
            static (state, token) => ((IncomingResponse)state!).GiveUp(token), this);
        lock (gate)
        {
            if (head.Task.IsCompleted)
                registration.Unregister();
            else
                cancellation = registration;
        }
        return head.Task;
    }

    /// <exception cref="InvalidDataException">The sender has ignored the window.</exception>
    public void Add(ReadOnlySpan<byte> bytes)
    {
        lock (gate)
        {
            var unread = end - start;
            if (unread + bytes.Length > MaxUnreadBytes)
                throw new InvalidDataException("a tunneled response exceeds its window");
            if (end + bytes.Length > buffer.Length)
            {
                var needed = unread + bytes.Length;
                var target = 2 * needed <= buffer.Length ? buffer : new byte[buffer.Length == 0 ? needed : 2 * needed];
                buffer.AsSpan(start, unread).CopyTo(target);
                (buffer, start, end) = (target, 0, unread);
            }
            bytes.CopyTo(buffer.AsSpan(end));
            end += bytes.Length;
        }
    }

    public void End()
    {
        lock (gate)
            isComplete = true;
    }

    /// <summary>Lets the caller see what has come.</summary>
    /// <exception cref="InvalidDataException">It is not a response.</exception>
    public void Show(string?[] recent)
    {
        lock (gate)
        {
            arrival?.TrySetResult();
            if (head.Task.IsCompleted)
                return;
            var bytes = buffer.AsSpan(0, end);
            if (BinaryPrimitives.TryReadUInt32LittleEndian(bytes, out var length) && length <= end - sizeof(int))
            {
                start = sizeof(int) + (int)length;
                head.SetResult(new(new(bytes[sizeof(int)..start], recent), isComplete ? end - start : 0));
                cancellation.Unregister();
            }
            else if (isComplete)
            {
                throw new InvalidDataException("a tunneled response has no head");
            }
        }
    }

    public void Fail(string reason)
    {
        lock (gate)
        {
            failure ??= reason;
            arrival?.TrySetResult();
            cancellation.Unregister();
            head.TrySetException(new HttpRequestException(HttpRequestError.ResponseEnded, reason));
        }
    }

    /// <summary>Takes the unread part of the body, if all of it has come.</summary>
    public bool TryTakeRest(out ReadOnlyMemory<byte> rest)
    {
        lock (gate)
        {
            rest = isComplete ? buffer.AsMemory(start..end) : default;
            start += rest.Length;
            return isComplete;
        }
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> target, CancellationToken cancellationToken = default)
    {
        int count;
        while (TryRead(target.Span, out count) is { } more)
            await more.WaitAsync(cancellationToken).ConfigureAwait(false);
        if ((ungranted += count) >= TunnelProtocol.WindowBytes / 2)
        {
            tunnel.Grant(number, ungranted);
            ungranted = 0;
        }
        return count;
    }

    protected override void Dispose(bool disposing)
    {
        if (!Volatile.Read(ref isComplete))
        {
            tunnel.Cancel(number);
            Fail("the response was disposed");
        }
        base.Dispose(disposing);
    }

    private void GiveUp(CancellationToken token)
    {
        lock (gate)
        {
            if (!head.TrySetCanceled(token))
                return;
        }
        tunnel.Cancel(number);
    }

    /// <summary>Returns what to wait for if nothing can be read yet.</summary>
    private Task? TryRead(Span<byte> target, out int count)
    {
        lock (gate)
        {
            count = Math.Min(target.Length, end - start);
            buffer.AsSpan(start, count).CopyTo(target);
            start += count;
            if (count > 0 || start < end || isComplete)
                return null;
            return failure is null
                ? (arrival = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task
                : throw new HttpIOException(HttpRequestError.ResponseEnded, failure);
        }
    }
}
