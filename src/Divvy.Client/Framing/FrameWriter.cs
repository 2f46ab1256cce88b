using Divvy.Client.Overload;

namespace Divvy.Client.Framing;

/// <summary>Sends frames: what comes while a write is under way, or before its turn has come, leaves together with the
/// next. Thread-safe.</summary>
/// <remarks>
/// A message above <see cref="Frame.PieceBytes"/> waits beside the small ones and sends one piece with each write, so
/// that it holds nobody up for long.
/// <para>An answer brings its stay in the shard. The stay ends when the answer has left (R13). Right before that it is
/// asked whether it may leave (R19); if not, its status says so instead.</para>
/// </remarks>
/// <param name="stream">The connection.</param>
/// <param name="clock">At a caller's end: calls say when they were sent.</param>
internal sealed class FrameWriter(Stream stream, TimeProvider? clock = null) : IThreadPoolWorkItem
{
    private const int FirstBytes = 8 * 1024;
    private const int KeptBytes = 256 * 1024;
    private const int MostQueuedBytes = 1024 * 1024;

    private readonly Lock gate = new();
    private readonly Queue<LargeMessage> large = [];
    private byte[] filling = new byte[FirstBytes];
    private byte[] leaving = new byte[FirstBytes];
    private List<Stay> fillingStays = [];
    private List<Stay> leavingStays = [];
    private TaskCompletionSource? room;
    private int filled;
    private long largeBytes;
    private long saidMs = long.MinValue;
    private bool isBusy;
    private bool isClosed;

    /// <summary>Raised when it has closed because of a failure that the connection's reader cannot notice.</summary>
    public event Action<Exception>? Failed;

    /// <summary>Puts a frame into the queue. False: the line is closed.</summary>
    /// <param name="kind">What it is.</param>
    /// <param name="number">The call.</param>
    /// <param name="head">What stands before the payload.</param>
    /// <param name="payload">Copied here.</param>
    /// <param name="stay">Of an answer; left when it has gone out.</param>
    /// <param name="isHeld">The sender sees to the flush itself, once it has more.</param>
    public bool Write(
        FrameKind kind,
        uint number,
        ReadOnlySpan<byte> head,
        ReadOnlySpan<byte> payload,
        IAdmittedRequest? stay = null,
        bool isHeld = false)
    {
        var mustStart = false;
        lock (gate)
        {
            if (!isClosed)
            {
                if (kind == FrameKind.Call && clock?.NowMs() is { } nowMs && nowMs != saidMs)
                    Put(FrameKind.Clock, (uint)(saidMs = nowMs), default, default, null);
                if (payload.Length > Frame.PieceBytes)
                    Queue(new LargeMessage(kind, number, head.ToArray(), payload.ToArray(), stay));
                else
                    Put(kind, number, head, payload, stay);
                mustStart = !isHeld && !isBusy;
                isBusy |= mustStart;
                stay = null;
            }
        }
        if (mustStart)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        stay?.Dispose();
        return !isClosed;
    }

    /// <summary>Sends what is queued, unless somebody is at it, and waits while too much is.</summary>
    public ValueTask FlushAsync()
    {
        lock (gate)
        {
            if (isBusy || isClosed)
            {
                if (isClosed || filled + largeBytes < MostQueuedBytes)
                    return default;
                room ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                return new ValueTask(room.Task);
            }
            if (filled == 0 && large.Count == 0)
                return default;
            isBusy = true;
        }
        return SendAsync();
    }

    /// <summary>Nothing goes out any more; stays that wait for it are left.</summary>
    public void Close()
    {
        List<Stay> stays;
        lock (gate)
        {
            if (isClosed)
                return;
            isClosed = true;
            stays = fillingStays;
            fillingStays = [];
            stays.AddRange(
                large.Where(message => message.Stay is not null).Select(message => new Stay(message.Stay!, 0)));
            large.Clear();
            room?.TrySetResult();
        }
        foreach (var stay in stays)
            stay.Admission.Dispose();
    }

    void IThreadPoolWorkItem.Execute() => _ = SendAsync().AsTask();

    private async ValueTask SendAsync()
    {
        try
        {
            while (Take(out var batch))
            {
                await stream.WriteAsync(batch).ConfigureAwait(false);
                EndLeavingStays();
            }
        }
        catch (Exception failure)
        {
            Close();
            EndLeavingStays();
            // The reader notices a broken stream itself, after the frames that have already arrived.
            if (failure is OutOfMemoryException)
                Failed?.Invoke(failure);
        }
    }

    private void EndLeavingStays()
    {
        foreach (var stay in leavingStays)
            stay.Admission.Dispose();
        leavingStays.Clear();
    }

    private bool Take(out ReadOnlyMemory<byte> batch)
    {
        lock (gate)
        {
            if (large.TryPeek(out var message) && PutPiece(message))
                large.Dequeue();
            batch = filling.AsMemory(0, filled);
            if (filled == 0 || isClosed)
            {
                isBusy = false;
                return false;
            }
            foreach (var stay in fillingStays)
            {
                if (!stay.Admission.MayRelease())
                    filling[stay.StatusAt] = Frame.LostStatus;
            }
            (filling, leaving, filled) = (leaving.Length > KeptBytes ? new byte[FirstBytes] : leaving, filling, 0);
            (fillingStays, leavingStays) = (leavingStays, fillingStays);
            if (largeBytes < MostQueuedBytes)
            {
                room?.TrySetResult();
                room = null;
            }
            return true;
        }
    }

    private void Queue(LargeMessage message)
    {
        large.Enqueue(message);
        largeBytes += message.Payload.Length;
    }

    /// <summary>True: it was the last one.</summary>
    private bool PutPiece(LargeMessage message)
    {
        var left = message.Payload.AsSpan(message.Sent);
        if (left.Length <= Frame.PieceBytes)
        {
            Put(message.Kind, message.Number, message.Head, left, message.Stay);
            largeBytes -= message.Payload.Length;
            return true;
        }
        Put(FrameKind.Piece, message.Number, default, left[..Frame.PieceBytes], null);
        message.Sent += Frame.PieceBytes;
        return false;
    }

    private void Put(
        FrameKind kind, uint number, ReadOnlySpan<byte> head, ReadOnlySpan<byte> payload, IAdmittedRequest? stay)
    {
        var length = Frame.HeadBytes + head.Length + payload.Length;
        if (filled + length > filling.Length)
            Array.Resize(ref filling, Math.Max(filled + length, filling.Length * 2));
        var target = filling.AsSpan(filled, length);
        Frame.WriteHead(target, kind, number, head.Length + payload.Length);
        head.CopyTo(target[Frame.HeadBytes..]);
        payload.CopyTo(target[(Frame.HeadBytes + head.Length)..]);
        if (stay is not null)
            fillingStays.Add(new Stay(stay, filled + Frame.HeadBytes));
        filled += length;
    }

    /// <summary>A stay in a shard that ends with an answer, and where the answer's status is.</summary>
    private readonly record struct Stay(IAdmittedRequest Admission, int StatusAt);

    private sealed class LargeMessage(FrameKind kind, uint number, byte[] head, byte[] payload, IAdmittedRequest? stay)
    {
        public FrameKind Kind => kind;

        public uint Number => number;

        public byte[] Head => head;

        public byte[] Payload => payload;

        public IAdmittedRequest? Stay => stay;

        public int Sent { get; set; }
    }
}
