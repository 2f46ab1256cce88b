using System.Buffers.Binary;
using Divvy.Client.Connections;
using Divvy.Client.Framing;
using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Client.Tunnels.Serving;

/// <summary>The receiver's end of a tunnel. Thread-safe.</summary>
/// <param name="stream">The upgraded connection.</param>
/// <param name="carrier">Its addresses.</param>
/// <param name="server">The application.</param>
/// <param name="time">The clock.</param>
internal sealed class ServedTunnel(
    Stream stream, IHttpConnectionFeature carrier, ApplicationServer server, TimeProvider time)
    : InboundConnection(stream, 0, time)
{
    /// <summary>How long the start of a response waits for its end at most.</summary>
    private static readonly TimeSpan holdFor = TimeSpan.FromMilliseconds(25);

    private readonly Lock gate = new();
    private readonly Dictionary<uint, ResponseSender> responses = [];
    private readonly string?[] recent = new string?[HeadReader.RecentTexts];
    private readonly TaskCompletionSource idle = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The requests that the application has, and the reader.</summary>
    private int running = 1;

    private bool isHolding;

    public IHttpConnectionFeature Carrier => carrier;

    public ApplicationServer Server => server;

    /// <summary>The scheme of its requests, which is that of the connection.</summary>
    public required string Scheme { get; init; }

    /// <summary>Null: the connection has no TLS.</summary>
    public ITlsConnectionFeature? Tls { get; init; }

    protected override TimeSpan GoodbyeGrace => TimeSpan.FromSeconds(2);

    protected override bool IsAwaited => Volatile.Read(ref running) > 1;

    /// <summary>Returns when the sender has gone and all its requests have ended.</summary>
    /// <param name="ended">The instance has stopped, and takes only the requests that are on their way.</param>
    public async Task RunAsync(CancellationToken ended)
    {
        await ServeAsync(ended).ConfigureAwait(false);
        Finished();
        await idle.Task.ConfigureAwait(false);
    }

    /// <summary>Sends the last frame of a response. False: it has ended before.</summary>
    public bool TryEnd(uint number, FrameKind how)
    {
        lock (gate)
        {
            if (!responses.Remove(number))
                return false;
        }
        Writer.Write(how, number, default, default);
        return true;
    }

    /// <summary>Sends the frames that were written as held, unless other frames take them along first.</summary>
    public void FlushSoon()
    {
        if (!Interlocked.Exchange(ref isHolding, true))
            _ = FlushAfterHoldAsync();
    }

    /// <summary>The application is done with a request.</summary>
    public void Finished()
    {
        if (Interlocked.Decrement(ref running) == 0)
            idle.TrySetResult();
    }

    protected override bool OnFrame(FrameKind kind, uint number, ReadOnlySpan<byte> body)
    {
        if (kind == FrameKind.Request)
            Start(number, server.Read!(this, number, new(body, recent)));
        else if (kind == FrameKind.Credit && BinaryPrimitives.TryReadInt32LittleEndian(body, out var bytes))
            Find(number)?.Grant(bytes);
        return true;
    }

    protected override void Cancel(uint number) => Find(number)?.Abort();

    protected override void CancelAll()
    {
        ResponseSender[] open;
        lock (gate)
            open = [.. responses.Values];
        Array.ForEach(open, response => response.Abort());
    }

    private async Task FlushAfterHoldAsync()
    {
        await Task.Delay(holdFor, TimeProvider.System).ConfigureAwait(false);
        Interlocked.Exchange(ref isHolding, false);
        await Writer.FlushAsync().ConfigureAwait(false);
    }

    private void Start(uint number, TunneledRequest request)
    {
        lock (gate)
        {
            // A sender may reuse the place of a request before the frame that cancels it is queued.
            if (responses.Count >= 2 * TunnelProtocol.MaxRequests
                || !responses.TryAdd(number, request.Response.Sender))
                throw new InvalidDataException("a tunnel has too many requests, or two with one number");
        }
        Interlocked.Increment(ref running);
        // Without the execution context of the tunnel's own request.
        ThreadPool.UnsafeQueueUserWorkItem(request, preferLocal: false);
    }

    private ResponseSender? Find(uint number)
    {
        lock (gate)
            return responses.GetValueOrDefault(number);
    }
}
