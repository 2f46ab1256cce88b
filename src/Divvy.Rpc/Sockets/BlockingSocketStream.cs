using System.Diagnostics;
using System.Net.Sockets;

namespace Divvy.Rpc.Sockets;

/// <summary>A TCP stream that needs no thread but its callers'. One thread reads, and any thread may write.</summary>
/// <remarks>A read waits in the operating system. A write never waits: what the socket does not take is kept until
/// <see cref="Flush"/>. The socket must never be used asynchronously, because the runtime then wakes the thread pool
/// for everything that arrives on it.</remarks>
internal sealed class BlockingSocketStream : Stream
{
    /// <summary>Not every operating system ends every wait when the socket is shut down.</summary>
    private static readonly TimeSpan longestWait = TimeSpan.FromSeconds(1);

    private readonly Socket socket;
    private readonly Lock sending = new();
    private readonly Queue<byte[]> backlog = [];

    /// <summary>What is left of the part of the backlog that is being sent.</summary>
    private ReadOnlyMemory<byte> first;

    private long deadline = long.MaxValue;
    private volatile bool hasBacklog;
    private volatile bool isAborted;

    public BlockingSocketStream(Socket socket)
    {
        this.socket = socket;
        socket.Blocking = false;
        socket.NoDelay = true;
    }

    public Socket Socket => socket;

    /// <summary>Whether bytes wait for <see cref="Flush"/>.</summary>
    public bool HasBacklog => hasBacklog;

    /// <summary>Whether bytes have arrived that nobody has read yet.</summary>
    public bool HasUnreadBytes
    {
        get
        {
            try
            {
                return socket.Available > 0;
            }
            catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
            {
                return false;
            }
        }
    }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Makes waits throw <see cref="TimeoutException"/> after this time from now. Null removes the limit.
    /// </summary>
    public void Limit(TimeSpan? time) => deadline = time is { } left
        ? Stopwatch.GetTimestamp() + (long)(left.TotalSeconds * Stopwatch.Frequency)
        : long.MaxValue;

    /// <summary>Makes all waits throw <see cref="IOException"/>, now and later. Thread-safe.</summary>
    public void Abort()
    {
        isAborted = true;
        try
        {
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            // It is closed already.
        }
    }

    public override int Read(Span<byte> buffer)
    {
        while (true)
        {
            Wait(SelectMode.SelectRead);
            if (buffer.IsEmpty)
                return 0;
            var count = socket.Receive(buffer, SocketFlags.None, out var error);
            if (error == SocketError.Success)
                return count;
            ThrowUnlessBusy(error);
        }
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        lock (sending)
        {
            var sent = hasBacklog ? 0 : Send(buffer);
            if (sent == buffer.Length)
                return;
            backlog.Enqueue(buffer[sent..].ToArray());
            hasBacklog = true;
        }
    }

    /// <summary>Waits until the socket has taken everything that was written.</summary>
    public override void Flush()
    {
        while (hasBacklog)
        {
            Wait(SelectMode.SelectWrite);
            lock (sending)
            {
                if (first.IsEmpty && backlog.TryDequeue(out var next))
                    first = next;
                first = first[Send(first.Span)..];
                hasBacklog = !first.IsEmpty || backlog.Count > 0;
            }
        }
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            socket.Dispose();
        base.Dispose(disposing);
    }

    private static void ThrowUnlessBusy(SocketError error)
    {
        if (error == SocketError.WouldBlock)
            return;
        var cause = new SocketException((int)error);
        throw new IOException(cause.Message, cause);
    }

    private int Send(ReadOnlySpan<byte> bytes)
    {
        var count = socket.Send(bytes, SocketFlags.None, out var error);
        if (error != SocketError.Success)
            ThrowUnlessBusy(error);
        return count;
    }

    private void Wait(SelectMode mode)
    {
        var isReady = false;
        while (!isReady && !isAborted)
        {
            var left = deadline == long.MaxValue
                ? longestWait
                : Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), deadline);
            if (left <= TimeSpan.Zero)
                throw new TimeoutException("the other side did not respond in time");
            isReady = socket.Poll(left < longestWait ? left : longestWait, mode);
            // A socket that has only an error is not reported as ready on every operating system.
            isReady = isReady || socket.Poll(TimeSpan.Zero, SelectMode.SelectError);
        }
        if (isAborted)
            throw new IOException("the connection was closed");
    }
}
