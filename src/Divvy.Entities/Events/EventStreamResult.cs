using System.Globalization;
using System.Net.WebSockets;
using System.Text;
using Divvy.Client.Calls;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Divvy.Entities.Events;

/// <summary>Sends an entity's events over a WebSocket if the request asks for one, and otherwise as server-sent events.
/// It ends when the client leaves or this instance stops.</summary>
internal sealed class EventStreamResult(EventFeed feed) : IResult
{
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
        if (!isSocket && string.Equals(request.Headers.Upgrade, "websocket", StringComparison.OrdinalIgnoreCase))
            throw new InvalidOperationException("To send events over a WebSocket, call app.UseWebSockets().");
        using var end = CancellationTokenSource.CreateLinkedTokenSource(
            httpContext.RequestAborted,
            httpContext.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping);
        try
        {
            await (isSocket ? RunSocketAsync(httpContext, after, end) : RunStreamAsync(httpContext, after, end.Token))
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
            await end.CancelAsync().ConfigureAwait(false);
        }
    }

    private async Task RunStreamAsync(HttpContext context, long? after, CancellationToken end)
    {
        var response = context.Response;
        (response.ContentType, response.Headers.CacheControl) = ("text/event-stream", "no-cache,no-store");
        response.Headers.ContentEncoding = "identity";
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        // A new subscriber's headers wait for its position, so that it gets every event that follows them.
        if (after is not null)
            await response.Body.FlushAsync(end).ConfigureAwait(false);
        await foreach (var page in feed.ReadAsync(after, end).ConfigureAwait(false))
        {
            var (text, sequence) = (new StringBuilder(), page.After);
            if (page.IsGap || page.Events.Count == 0)
                text.Append($"{(page.IsGap ? "event: gap\ndata: null\n" : "")}id: {sequence}\n\n");
            foreach (var value in page.Events)
                text.Append($"id: {++sequence}\ndata: {JsonOf(value).ReplaceLineEndings("\ndata: ")}\n\n");
            await response.WriteAsync(text.ToString(), end).ConfigureAwait(false);
            await response.Body.FlushAsync(end).ConfigureAwait(false);
        }
    }

    private async Task RunSocketAsync(HttpContext context, long? after, CancellationTokenSource end)
    {
        using var socket = await context.WebSockets.AcceptWebSocketAsync().ConfigureAwait(false);
        var closed = AwaitCloseAsync(socket, end);
        try
        {
            await foreach (var page in feed.ReadAsync(after, end.Token).ConfigureAwait(false))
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
            using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(1));
            await socket.CloseOutputAsync(WebSocketCloseStatus.EndpointUnavailable, null, patience.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await closed.WaitAsync(patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Task SendAsync(string json) =>
            socket.SendAsync(Encoding.UTF8.GetBytes(json), WebSocketMessageType.Text, true, end.Token);
    }

    private string JsonOf(ByteString value) =>
        feed.Transport.Serializer is JsonCallSerializer ? value.ToStringUtf8() : $"\"{value.ToBase64()}\"";
}
