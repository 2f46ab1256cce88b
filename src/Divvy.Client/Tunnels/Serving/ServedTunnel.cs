using System.Buffers.Binary;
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
{
    /// <summary>How long a sender has to close an idle tunnel after this instance has stopped.</summary>
    private static readonly TimeSpan goodbyeGrace = TimeSpan.FromSeconds(2);

    private readonly Lock gate = new();
    private readonly FrameBuffer incoming = new(0);
    private readonly Dictionary<uint, ResponseSender> responses = [];
    private readonly string?[] recent = new string?[HeadReader.RecentTexts];
    private readonly TaskCompletionSource idle = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The requests that the application has, and the reader.</summary>
    private int running = 1;

    public FrameWriter Writer { get; } = new(stream);

    public IHttpConnectionFeature Carrier => carrier;

    public ApplicationServer Server => server;

    /// <summary>Returns when the sender has gone and all its requests have ended.</summary>
    /// <param name="ended">The instance has stopped, and takes only the requests that are on their way.</param>
    public async Task RunAsync(CancellationToken ended)
    {
        using var closing = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        ITimer? timer = null;
        var leaving = ended.Register(() =>
        {
            Writer.Write(FrameKind.Goodbye, 0, default, default);
            timer = time.CreateTimer(_ => CloseIfIdle(closing), null, goodbyeGrace, goodbyeGrace);
        });
        try
        {
            while (await stream.ReadAsync(incoming.Room, closing.Token).ConfigureAwait(false) is > 0 and var count)
            {
                incoming.Came(count);
                TakeAll();
                await Writer.FlushAsync().ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException or OperationCanceledException)
        {
            // The sender has gone, or does not speak this protocol.
        }
        await leaving.DisposeAsync().ConfigureAwait(false);
        await (timer?.DisposeAsync() ?? default).ConfigureAwait(false);
        Writer.Close();
        ResponseSender[] open;
        lock (gate)
            open = [.. responses.Values];
        Array.ForEach(open, response => response.Abort());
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

    /// <summary>The application is done with a request.</summary>
    public void Finished()
    {
        if (Interlocked.Decrement(ref running) == 0)
            idle.SetResult();
    }

    private void CloseIfIdle(CancellationTokenSource closing)
    {
        if (Volatile.Read(ref running) <= 1)
            closing.Cancel();
    }

    private void TakeAll()
    {
        for (var frame = incoming.Next(); !frame.IsEmpty; frame = incoming.Next())
        {
            var number = Frame.NumberOf(frame);
            var body = frame[Frame.HeadBytes..];
            switch (Frame.KindOf(frame))
            {
                case FrameKind.Request:
                    Start(number, new TunneledRequest(this, number, new(body, recent)));
                    break;
                case FrameKind.Credit when BinaryPrimitives.TryReadInt32LittleEndian(body, out var bytes):
                    Find(number)?.Grant(bytes);
                    break;
                case FrameKind.Cancel:
                    Find(number)?.Abort();
                    break;
                case FrameKind.Ping:
                    Writer.Write(FrameKind.Pong, number, default, default);
                    break;
            }
        }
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
