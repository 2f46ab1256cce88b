using System.Diagnostics.CodeAnalysis;
using Divvy.Client.Framing;
using Divvy.Client.Overload;
using Divvy.Client.Peers;

namespace Divvy.Client.Connections;

/// <summary>The sender's end of a connection to one instance: many requests at once, told apart by number. It reads
/// the frames, pings, cancels, and closes after a goodbye or when it is unused. Thread-safe.</summary>
/// <remarks>A request is completed by whoever takes it off the list: the subclass for a response or a cancellation, or
/// <see cref="Close"/>.</remarks>
internal abstract class OutboundConnection<TRequest> : IPooledConnection
    where TRequest : class
{
    /// <summary>After this silence another process may own shards at the address: the shortest session.</summary>
    private const long DoubtMs = 1_000;

    /// <summary>A connection that is unused for longer may have been forgotten by a firewall or a proxy.</summary>
    private const long UnusedMs = 60_000;

    private readonly Stream stream;
    private readonly TimeProvider time;
    private TaskCompletionSource? probe;
    private uint last;
    private long heardMs;
    private long? sentMs;
    private long pingedMs;
    private bool isClosed;
    private bool isRetired;

    protected OutboundConnection(Stream stream, FrameWriter writer, int maxMessageBytes, TimeProvider time)
    {
        this.stream = stream;
        this.time = time;
        Writer = writer;
        Writer.Failed += Close;
        Incoming = new FrameBuffer(maxMessageBytes);
        heardMs = time.NowMs();
    }

    public PeerCredential? Credential { get; init; }

    public bool IsOpen => !isClosed && !isRetired && !IsUnused;

    /// <summary>The other end may have gone without a word. A request that is sent to find out would have to be
    /// reported as perhaps executed, whereas a new connection fails harmlessly.</summary>
    public bool IsDoubtful => QuietMs > DoubtMs;

    protected FrameWriter Writer { get; }

    protected FrameBuffer Incoming { get; }

    /// <summary>Guards <see cref="Requests"/>.</summary>
    protected Lock Gate { get; } = new();

    /// <summary>The requests in flight.</summary>
    protected Dictionary<uint, TRequest> Requests { get; } = [];

    /// <summary>How long nothing has been received.</summary>
    protected long QuietMs => time.NowMs() - Volatile.Read(ref heardMs);

    /// <summary>How long nothing has been received after a request and after a ping; 0 if none was sent.</summary>
    protected (long RequestMs, long PingMs) Unanswered
    {
        get
        {
            var nowMs = time.NowMs();
            lock (Gate)
                return (nowMs - (sentMs ?? nowMs), probe is null ? 0 : nowMs - pingedMs);
        }
    }

    private bool IsUnused => Requests.Count == 0 && QuietMs >= UnusedMs;

    /// <summary>Reads on the thread pool, outside the context of the request that has opened it.</summary>
    public void Start()
    {
        using (ExecutionContext.SuppressFlow())
            _ = Task.Run(RunAsync);
    }

    /// <summary>Reads frames. Returns when the connection is closed.</summary>
    public async Task RunAsync()
    {
        var interval = TimeSpan.FromMilliseconds(UnusedMs);
        using var timer = time.CreateTimer(_ => RetireIfUnused(), null, interval, interval);
        Exception reason;
        try
        {
            while (await stream.ReadAsync(Incoming.Room).ConfigureAwait(false) is > 0 and var count)
            {
                NoteReceived();
                Incoming.Came(count);
                TakeAll();
            }
            reason = new IOException("the instance closed the connection");
        }
        catch (Exception failure)
        {
            reason = failure;
        }
        Close(reason);
        OnEnded();
    }

    /// <summary>Pings, unless a ping is unanswered. Completes when anything is received, or the connection ends.
    /// </summary>
    public Task ProbeAsync()
    {
        lock (Gate)
        {
            if (!isClosed && probe is null)
            {
                probe = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                pingedMs = time.NowMs();
                Writer.Write(FrameKind.Ping, 0, default, default);
            }
            return probe?.Task ?? Task.CompletedTask;
        }
    }

    public void Retire()
    {
        lock (Gate)
        {
            isRetired = true;
            if (Requests.Count > 0)
                return;
        }
        Close(new IOException("the connection was retired"));
    }

    /// <summary>Ends the connection. The requests in flight may have been executed.</summary>
    public void Close(Exception reason)
    {
        TRequest[] broken;
        lock (Gate)
        {
            if (isClosed)
                return;
            isClosed = true;
            broken = [.. Requests.Values];
            Requests.Clear();
            EndProbe();
        }
        Writer.Close();
        stream.Dispose();
        foreach (var request in broken)
            Fail(request, reason);
    }

    /// <summary>Takes a frame that is not a pong or a goodbye. The body is valid during the call.</summary>
    protected abstract void OnFrame(FrameKind kind, uint number, ReadOnlySpan<byte> body);

    /// <summary>The connection has ended before the response.</summary>
    protected abstract void Fail(TRequest request, Exception reason);

    /// <summary>All frames of one read were taken.</summary>
    protected virtual void OnBatchRead()
    {
    }

    /// <summary>The connection is closed, and no more frames come.</summary>
    protected abstract void OnEnded();

    /// <summary>Numbers a request that the caller then adds, under the same lock. False: no more are taken.
    /// </summary>
    protected bool TryNumber(out uint number)
    {
        number = ++last;
        if (isClosed || isRetired)
            return false;
        sentMs ??= time.NowMs();
        return true;
    }

    protected TRequest? Find(uint number)
    {
        lock (Gate)
            return Requests.GetValueOrDefault(number);
    }

    /// <summary>Takes a request off the list. False: someone else has.</summary>
    protected bool TryTake(uint number, [NotNullWhen(true)] out TRequest? request)
    {
        lock (Gate)
        {
            if (!Requests.Remove(number, out request))
                return false;
            if (!isRetired)
                return true;
        }
        Retire();
        return true;
    }

    /// <summary>The same, and tells the instance that nobody waits for it any more.</summary>
    protected bool TryCancel(uint number, [NotNullWhen(true)] out TRequest? request)
    {
        if (!TryTake(number, out request))
            return false;
        Writer.Write(FrameKind.Cancel, number, default, default);
        return true;
    }

    private void NoteReceived()
    {
        Volatile.Write(ref heardMs, time.NowMs());
        lock (Gate)
        {
            sentMs = null;
            EndProbe();
        }
    }

    private void EndProbe()
    {
        probe?.SetResult();
        probe = null;
    }

    private void TakeAll()
    {
        for (var frame = Incoming.Next(); !frame.IsEmpty; frame = Incoming.Next())
        {
            var kind = Frame.KindOf(frame);
            if (kind == FrameKind.Goodbye)
                Retire();
            else if (kind != FrameKind.Pong)
                OnFrame(kind, Frame.NumberOf(frame), frame[Frame.HeadBytes..]);
        }
        OnBatchRead();
    }

    private void RetireIfUnused()
    {
        if (IsUnused)
            Retire();
    }
}
