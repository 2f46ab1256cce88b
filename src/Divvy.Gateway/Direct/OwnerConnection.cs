using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using Divvy.Client.AspNetCore.Forwarding;
using Divvy.Client.AspNetCore.Streaming;
using Divvy.Client.Routing;
using Divvy.Core.Routing;
using Divvy.Gateway.Headers;
using Divvy.Gateway.Instances;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Gateway.Direct;

/// <summary>A connection to an instance, for one request at a time.</summary>
/// <param name="socket">The connected socket.</param>
/// <param name="detach">Called when a response does not arrive at once.</param>
internal sealed class OwnerConnection(Socket socket, Action<OwnerConnection>? detach = null) : IDisposable
{
    private const int BufferBytes = 16_384;

    private readonly ResponseHead head = new();
    private byte[] buffer = new byte[BufferBytes];
    private int begin;
    private int end;

    /// <summary>What is sent next; written by whoever has the connection.</summary>
    public ArrayBufferWriter<byte> Request { get; } = new(1_024);

    /// <summary>By when the present answer has to begin, in milliseconds of the system's clock; 0: there is no such
    /// time.</summary>
    public long DeadlineMs { get; set; }

    /// <summary>A response with a larger head is left to the general path, which rejects it.</summary>
    public int MaxHeadBytes { get; init; } = 65_536;

    /// <summary>The route of the present request.</summary>
    public RouteEntry? Route { get; set; }

    /// <summary>The present request's wait, which ends when its response begins.</summary>
    public OwnerWait? Wait { get; set; }

    /// <summary>Since when it has been idle.</summary>
    public long IdleSinceMs { get; set; }

    /// <summary>Sends <see cref="Request"/> and gives its response to the caller. If the caller leaves, the connection
    /// is closed, which cancels the request at the owner.</summary>
    public async ValueTask<DirectOutcome> ExchangeAsync(HttpContext context, UsedRoute? route = null)
    {
        var aborted = context.RequestAborted;
        var outcome = DirectOutcome.NotAnswered;
        using (aborted.UnsafeRegister(static connection => ((OwnerConnection)connection!).Dispose(), this))
        {
            try
            {
                if (await SendAsync().ConfigureAwait(false) && await ReadHeadAsync().ConfigureAwait(false)
                    && TryBeginResponse(context.Response))
                {
                    outcome = DirectOutcome.AnsweredAndClosed;
                    Wait?.End();
                    using var relayed = head.ContentLength is null && EventStream.Is(context.Response.ContentType)
                        ? RelayedStream.Of(context)
                        : null;
                    if (route is { } used)
                        relayed?.Follow(used);
                    if (!await CopyBodyAsync(context).ConfigureAwait(false))
                        BrokenResponse.Abort(context);
                    else if (head.IsKeptAlive && begin == end && !IsEndedByClose(context))
                        outcome = DirectOutcome.Answered;
                }
            }
            catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
            {
                if (outcome != DirectOutcome.NotAnswered)
                    BrokenResponse.Abort(context);
            }
        }
        // The registration has ended, so nothing can close the connection after this check.
        return aborted.IsCancellationRequested ? DirectOutcome.Canceled : outcome;
    }

    public void Dispose() => socket.Dispose();

    private async ValueTask<bool> SendAsync()
    {
        var left = Request.WrittenMemory;
        while (left.Length > 0)
        {
            var sent = await socket.SendAsync(left, SocketFlags.None).ConfigureAwait(false);
            if (sent == 0)
                return false;
            left = left[sent..];
        }
        return true;
    }

    /// <summary>Reads the head of the final response. False: there is none that can be relied on.</summary>
    private async ValueTask<bool> ReadHeadAsync()
    {
        (begin, end) = (0, 0);
        while (true)
        {
            if (end == buffer.Length && buffer.Length < MaxHeadBytes)
                Array.Resize(ref buffer, Math.Min(4 * buffer.Length, MaxHeadBytes));
            if (end - begin == buffer.Length || !await ReceiveAsync().ConfigureAwait(false))
                return false;
            while (buffer.AsSpan(begin, end - begin).IndexOf("\r\n\r\n"u8) is >= 0 and var length)
            {
                if (length > MaxHeadBytes || !head.TryRead(buffer.AsSpan(begin, length)))
                    return false;
                begin += length + 4;
                if (head.Status is < 100 or >= 200 or StatusCodes.Status101SwitchingProtocols)
                    return true;
            }
        }
    }

    /// <summary>False: the response is one for the routing handler, or the server rejects one of its headers.</summary>
    private bool TryBeginResponse(HttpResponse response)
    {
        DeadlineMs = 0;
        if (head.Status < 200 || head.IsMisdirected || head.IsOfHost)
            return false;
        // This is how a replica's port that supports only HTTP/2 rejects HTTP/1.1.
        if (head is { Status: StatusCodes.Status400BadRequest, IsKeptAlive: false } && Route is { IsReplica: true })
            return false;
        try
        {
            head.CopyTo(response.Headers);
        }
        catch (InvalidOperationException)
        {
            response.Clear();
            return false;
        }
        response.StatusCode = head.Status;
        return true;
    }

    private bool HasBody(HttpContext context) =>
        !HttpMethods.IsHead(context.Request.Method)
        && head.Status is not (StatusCodes.Status204NoContent or StatusCodes.Status304NotModified);

    private bool IsEndedByClose(HttpContext context) =>
        head is { IsChunked: false, ContentLength: null } && HasBody(context);

    /// <summary>False: the body is incomplete.</summary>
    private ValueTask<bool> CopyBodyAsync(HttpContext context) =>
        !HasBody(context) ? new(true)
        : head.IsChunked ? CopyChunksAsync(context)
        : CopyAsync(context, head.ContentLength ?? long.MaxValue);

    /// <summary>False: the other side has ended.</summary>
    private async ValueTask<bool> ReceiveAsync()
    {
        if (begin == end)
            (begin, end) = (0, 0);
        else if (end == buffer.Length)
        {
            buffer.AsSpan(begin, end - begin).CopyTo(buffer);
            (begin, end) = (0, end - begin);
        }
        var received = await socket.ReceiveAsync(buffer.AsMemory(end), SocketFlags.None).ConfigureAwait(false);
        end += received;
        return received > 0;
    }

    private async ValueTask<bool> CopyAsync(HttpContext context, long length)
    {
        var output = context.Response.BodyWriter;
        var isBegun = false;
        while (true)
        {
            var piece = (int)Math.Min(length, end - begin);
            output.Write(buffer.AsSpan(begin, piece));
            begin += piece;
            length -= piece;
            // What is here as a whole goes out with the headers, when the request ends.
            if (length == 0)
                return (!isBegun && IsFlushedAtEnd(context)) || await FlushAsync(output, context).ConfigureAwait(false);
            if (!isBegun)
                detach?.Invoke(this);
            isBegun = true;
            if (!await FlushAsync(output, context).ConfigureAwait(false))
                return false;
            if (!await ReceiveAsync().ConfigureAwait(false))
                return IsEndedByClose(context);
        }
    }

    private async ValueTask<bool> CopyChunksAsync(HttpContext context)
    {
        var output = context.Response.BodyWriter;
        var body = default(ChunkedBody);
        var isBegun = false;
        while (true)
        {
            while (!body.IsComplete)
            {
                var read = body.Read(buffer.AsSpan(begin, end - begin), out var data);
                if (read is null)
                    return false;
                output.Write(data);
                begin += read.Value;
                if (read == 0)
                    break;
            }
            if (body.IsComplete)
                return (!isBegun && IsFlushedAtEnd(context)) || await FlushAsync(output, context).ConfigureAwait(false);
            // The rest may take long, and the caller wants what there is.
            if (!isBegun)
                detach?.Invoke(this);
            isBegun = true;
            if (!await FlushAsync(output, context).ConfigureAwait(false) || !await ReceiveAsync().ConfigureAwait(false))
                return false;
        }
    }

    /// <summary>Kestrel flushes only its own writer, and not one that a middleware has put in its place.</summary>
    private static bool IsFlushedAtEnd(HttpContext context) =>
        ReferenceEquals(context.Features.Get<IHttpResponseBodyFeature>(), context.Features);

    private static async ValueTask<bool> FlushAsync(PipeWriter output, HttpContext context)
    {
        try
        {
            var result = await output.FlushAsync(context.RequestAborted).ConfigureAwait(false);
            return !result.IsCompleted && !result.IsCanceled;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}
