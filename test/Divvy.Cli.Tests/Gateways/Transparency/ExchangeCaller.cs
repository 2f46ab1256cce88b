using System.Net;
using System.Net.WebSockets;
using Grpc.Core;
using Grpc.Net.Client;

namespace Divvy.Cli.Tests.Gateways.Transparency;

/// <summary>The caller's side of one exchange on one way.</summary>
internal sealed class ExchangeCaller(HttpMessageHandler handler, Uri address, Version version, string key, Transcript transcript)
{
    private const string Host = "localhost";

    private readonly Exchange exchange = transcript.Exchange;

    private Dictionary<string, string> Headers => new(exchange.RequestHeaders)
    {
        [ExchangeOwner.KeyHeader] = key,
        [Transcript.Header] = transcript.Id,
        ["host"] = Host,
    };

    public Task RunAsync() => exchange.Kind switch
    {
        ExchangeKind.WebSocket => UseWebSocketAsync(),
        ExchangeKind.GrpcUnary or ExchangeKind.GrpcStream => CallAsync(),
        _ => SendAsync(),
    };

    private async Task SendAsync()
    {
        using var request = new HttpRequestMessage(new HttpMethod(exchange.Method), new Uri(address, $"/http{exchange.Path}"))
        {
            Version = version,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = exchange.Sent.Length > 0 ? new PartsContent(transcript) : null,
        };
        foreach (var (name, value) in Headers)
            request.Headers.Add(name, value);
        if (exchange.ExpectsContinue)
            request.Headers.ExpectContinue = true;
        using var client = new HttpMessageInvoker(handler, disposeHandler: false);
        using var response = await client.SendAsync(request, default);
        transcript.Note($"caller: status {(int)response.StatusCode}");
        foreach (var (name, value) in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated))
            transcript.Note("caller: header", name, value.ToString());
        if (exchange.StatesResponseLength)
            transcript.Note($"caller: length {response.Content.Headers.ContentLength}");
        if (exchange.Kind == ExchangeKind.SlowDownload)
            transcript.Received.Release();
        var parts = exchange.Kind == ExchangeKind.Duplex ? exchange.Sent : exchange.Returned;
        await transcript.ReadAsync("caller: part", await response.Content.ReadAsStreamAsync(), parts, transcript.AcknowledgeAsync);
        foreach (var (name, value) in response.TrailingHeaders.NonValidated)
            transcript.Note("caller: trailer", name, value.ToString());
    }

    private async Task UseWebSocketAsync()
    {
        using var client = new HttpMessageInvoker(handler, disposeHandler: false);
        using var socket = new ClientWebSocket();
        socket.Options.HttpVersion = version;
        socket.Options.HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        socket.Options.CollectHttpResponseDetails = true;
        foreach (var (name, value) in Headers)
            socket.Options.SetRequestHeader(name, value);
        await socket.ConnectAsync(new Uri($"{address.Scheme.Replace("http", "ws")}://{address.Authority}/http{exchange.Path}"), client, default);
        foreach (var name in exchange.ResponseHeaders.Keys)
            transcript.Note("caller: header", name, socket.HttpResponseHeaders![name].Single());
        foreach (var message in exchange.Sent)
        {
            await socket.SendAsync(message, WebSocketMessageType.Binary, endOfMessage: true, default);
            using var echo = new MemoryStream();
            await WebSocketStream.CreateReadableMessageStream(socket).CopyToAsync(echo);
            transcript.Note("caller: message", echo.ToArray());
        }
        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, $"seed {exchange.Seed}", default);
        transcript.Note($"caller: closed {socket.CloseStatus} {socket.CloseStatusDescription}");
    }

    private async Task CallAsync()
    {
        using var channel = GrpcChannel.ForAddress(address, new GrpcChannelOptions { HttpClient = new HttpClient(handler, false), DisposeHttpClient = true });
        Metadata metadata = [.. Headers.Select(header => new Metadata.Entry(header.Key, header.Value))];
        var invoker = channel.CreateCallInvoker();
        if (exchange.Kind == ExchangeKind.GrpcUnary)
        {
            using var unary = invoker.AsyncUnaryCall(ExchangeOwner.Unary, null, new(metadata), exchange.Sent[0].ToArray());
            await NoteEndAsync(async () => transcript.Note("caller: message", await unary), unary.ResponseHeadersAsync, unary.GetTrailers);
            return;
        }
        using var call = invoker.AsyncDuplexStreamingCall(ExchangeOwner.Echo, null, new(metadata));
        if (exchange.OwnerSendsHeadersFirst)
            await call.ResponseHeadersAsync;
        foreach (var message in exchange.Sent)
        {
            await call.RequestStream.WriteAsync(message.ToArray());
            await call.ResponseStream.MoveNext();
            transcript.Note("caller: message", call.ResponseStream.Current);
        }
        await call.RequestStream.CompleteAsync();
        await NoteEndAsync(() => call.ResponseStream.MoveNext(), call.ResponseHeadersAsync, call.GetTrailers);
    }

    private async Task NoteEndAsync(Func<Task> end, Task<Metadata> headers, Func<Metadata> trailers)
    {
        try
        {
            await end();
        }
        catch (RpcException failure) when ((int)failure.StatusCode == exchange.GrpcStatus)
        {
            transcript.Note($"caller: status {failure.StatusCode} {failure.Status.Detail}");
        }
        foreach (var entry in await headers)
            transcript.Note("caller: header", entry.Key, entry.Value);
        foreach (var entry in trailers())
            transcript.Note("caller: trailer", entry.Key, entry.Value);
    }

    private sealed class PartsContent(Transcript transcript) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            foreach (var part in transcript.Exchange.Sent)
            {
                await stream.WriteAsync(part);
                await stream.FlushAsync();
                if (transcript.Exchange.Kind is ExchangeKind.SlowUpload or ExchangeKind.Duplex)
                    await transcript.Received.WaitAsync();
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = transcript.Exchange.Sent.Sum(part => part.Length);
            return transcript.Exchange.StatesRequestLength;
        }
    }
}
