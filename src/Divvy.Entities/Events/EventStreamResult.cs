using System.Globalization;
using System.Net.WebSockets;
using System.Text;
using Divvy.Client.Calls;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Divvy.Entities;

/// <summary>Sends an entity's events over a WebSocket if the request asks for one, and otherwise as server-sent events.
/// It ends when the client leaves or this instance stops.</summary>
/// <param name="read">Follows the events, as <see cref="EventFeed.ReadAsync"/> does.</param>
/// <param name="serializer">The serializer that has written them.</param>
/// <param name="time">The clock of keepalives.</param>
internal sealed class EventStreamResult(
    Func<long?, CancellationToken, IAsyncEnumerable<EventFeed.Page>> read,
    IShardCallSerializer serializer,
    TimeProvider time) : IResult
{
    /// <summary>Well below the minute after which nginx and most load balancers close a silent connection.</summary>
    public static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15);

    /// <summary>The declared type of the events.</summary>
    public Type? EventType { get; init; }

    public async Task ExecuteAsync(HttpContext httpContext)
    {
        var request = httpContext.Request;
        var resume = $"{(request.Headers["Last-Event-ID"] is [{ Length: > 0 } id] ? id : request.Query["after"])}";
        if (!long.TryParse(resume, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && resume != "")
        {
            await Results.Problem("Last-Event-ID and 'after' must be a sequence number.", statusCode: 400)
                .ExecuteAsync(httpContext).ConfigureAwait(false);
            return;
        }

        var (after, isSocket) = (resume == "" ? default(long?) : number, httpContext.WebSockets.IsWebSocketRequest);
        var isUpgrade = string.Equals(request.Headers.Upgrade, "websocket", StringComparison.OrdinalIgnoreCase);
        if (!isSocket && (isUpgrade || WebSocketRoutePolicy.IsHandshake(httpContext)))
            throw new InvalidOperationException("To send events over a WebSocket, call app.UseWebSockets().");
        using var end = CancellationTokenSource.CreateLinkedTokenSource(
            httpContext.RequestAborted,
            httpContext.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping);
        try
        {
            await (isSocket ? RunSocketAsync(httpContext, after, end) : RunStreamAsync(httpContext, after, end))
                .ConfigureAwait(false);
        }
        catch (Exception left)
            when (left is WebSocketException || (left is OperationCanceledException && end.IsCancellationRequested))
        {
            // The client resumes at any instance.
        }
    }

    /// <summary>Only by reading does a socket notice that its client has closed it.</summary>
    private static async Task AwaitCloseAsync(WebSocket socket, CancellationTokenSource end)
    {
        try
        {
            var buffer = new byte[256];
            while ((await socket.ReceiveAsync(buffer, default).ConfigureAwait(false)).CloseStatus is null)
            {
            }
        }
        finally
        {
            await end.CancelSafelyAsync().ConfigureAwait(false);
        }
    }

    private static async Task WriteAsync(HttpResponse response, string text, CancellationToken end)
    {
        await response.WriteAsync(text, end).ConfigureAwait(false);
        await response.Body.FlushAsync(end).ConfigureAwait(false);
    }

    private async Task RunStreamAsync(HttpContext context, long? after, CancellationTokenSource end)
    {
        var response = context.Response;
        response.ContentType = "text/event-stream";
        response.Headers.CacheControl = "no-cache,no-store";
        response.Headers.ContentEncoding = "identity";
        response.Headers["X-Accel-Buffering"] = "no";
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        // A new subscriber's headers wait for its position, so that it gets every event that follows them.
        var hasPosition = after is not null;
        if (hasPosition)
            await response.Body.FlushAsync(end.Token).ConfigureAwait(false);
        var pages = read(after, end.Token).GetAsyncEnumerator();
        var next = pages.MoveNextAsync().AsTask();
        try
        {
            while (true)
            {
                var hasSentKeepAlive = await KeepAliveUntilAsync(next, response, end.Token).ConfigureAwait(false);
                if (!await next.ConfigureAwait(false))
                    return;
                // If a keepalive has sent the headers early, events may have been published since.
                var isGap = pages.Current.IsGap || (hasSentKeepAlive && !hasPosition);
                await WriteAsync(response, TextOf(pages.Current, isGap), end.Token).ConfigureAwait(false);
                hasPosition = true;
                next = pages.MoveNextAsync().AsTask();
            }
        }
        finally
        {
            // An enumerator cannot be disposed of while it runs.
            await end.CancelSafelyAsync().ConfigureAwait(false);
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await pages.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Sends comments, which clients ignore, until a task completes. Returns whether it sent any.</summary>
    private async Task<bool> KeepAliveUntilAsync(Task task, HttpResponse response, CancellationToken end)
    {
        var hasSent = false;
        while (true)
        {
            // The task itself ends with the token.
            await task.WaitAsync(KeepAliveInterval, time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (task.IsCompleted)
                return hasSent;
            await WriteAsync(response, ": keepalive\n\n", end).ConfigureAwait(false);
            hasSent = true;
        }
    }

    private string TextOf(EventFeed.Page page, bool isGap)
    {
        var text = new StringBuilder();
        var sequence = page.After;
        if (isGap)
            text.Append("event: gap\ndata: null\n");
        if (isGap || page.Events.Count == 0)
            text.Append($"id: {sequence}\n\n");
        foreach (var value in page.Events)
            text.Append($"id: {++sequence}\ndata: {JsonOf(value).ReplaceLineEndings("\ndata: ")}\n\n");
        return text.ToString();
    }

    private async Task RunSocketAsync(HttpContext context, long? after, CancellationTokenSource end)
    {
        var settings = new WebSocketAcceptContext { KeepAliveInterval = KeepAliveInterval };
        using var socket = await context.WebSockets.AcceptWebSocketAsync(settings).ConfigureAwait(false);
        var closed = AwaitCloseAsync(socket, end);
        try
        {
            await foreach (var page in read(after, end.Token).ConfigureAwait(false))
            {
                var sequence = page.After;
                if (page.IsGap || after is null)
                    await SendAsync($$"""{"sequence":{{sequence}},"gap":{{(page.IsGap ? "true" : "false")}}}""");
                foreach (var value in page.Events)
                    await SendAsync($$"""{"sequence":{{++sequence}},"event":{{JsonOf(value)}}}""");
                after = sequence;
            }
        }
        finally
        {
            var status = end.IsCancellationRequested
                ? WebSocketCloseStatus.EndpointUnavailable
                : WebSocketCloseStatus.InternalServerError;
            using var patience = new SafeTimeout(TimeSpan.FromSeconds(1), TimeProvider.System);
            await socket.CloseOutputAsync(status, null, patience.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await closed.WaitAsync(patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Task SendAsync(string json) =>
            socket.SendAsync(Encoding.UTF8.GetBytes(json), WebSocketMessageType.Text, true, end.Token);
    }

    private string JsonOf(ByteString value) => serializer is JsonCallSerializer json
        ? PublicJson.Of(value, EventType, json.Options)
        : $"\"{value.ToBase64()}\"";
}
