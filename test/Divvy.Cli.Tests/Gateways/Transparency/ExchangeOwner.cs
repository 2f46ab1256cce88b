using System.Collections.Concurrent;
using System.Net.WebSockets;
using Divvy.Client.AspNetCore;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Cli.Tests.Gateways.Transparency;

/// <summary>The owner's side of the exchanges.</summary>
internal sealed class ExchangeOwner : IServiceMethodProvider<ExchangeOwner>
{
    public const string KeyHeader = "x-tenant";

    private static readonly Marshaller<byte[]> Bytes = new(bytes => bytes, bytes => bytes);

    public static Method<byte[], byte[]> Unary { get; } = new(MethodType.Unary, "test.Exchange", "Unary", Bytes, Bytes);

    public static Method<byte[], byte[]> Echo { get; } = new(MethodType.DuplexStreaming, "test.Exchange", "Echo", Bytes, Bytes);

    public ConcurrentDictionary<string, Transcript> Transcripts { get; } = new();

    public void AddTo(IServiceCollection services)
    {
        services.AddGrpc();
        services.AddSingleton(this).AddSingleton<IServiceMethodProvider<ExchangeOwner>>(this);
    }

    public void Map(WebApplication app)
    {
        app.UseWebSockets();
        app.MapGrpcService<ExchangeOwner>().RequireShard(ShardKey.Header(KeyHeader));
        app.Map("/http/{**rest}", RespondAsync).RequireShard(ShardKey.Header(KeyHeader));
    }

    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<ExchangeOwner> context)
    {
        context.AddUnaryMethod(Unary, [], (_, request, call) =>
        {
            var transcript = Begin(call.GetHttpContext());
            transcript.Note("owner: message", request);
            End(transcript.Exchange, call);
            return Task.FromResult(transcript.Exchange.Returned[0].ToArray());
        });
        context.AddDuplexStreamingMethod(Echo, [], async (_, requests, responses, call) =>
        {
            var exchange = Begin(call.GetHttpContext()).Exchange;
            if (exchange.OwnerSendsHeadersFirst)
                await call.WriteResponseHeadersAsync([]);
            await foreach (var message in requests.ReadAllAsync())
                await responses.WriteAsync(message);
            End(exchange, call);
        });
    }

    private Transcript Begin(HttpContext http)
    {
        var transcript = Transcripts[http.Request.Headers[Transcript.Header]!];
        transcript.Note($"owner: run {transcript.CountRun()}");
        // A gateway forwards every WebSocket as an upgrade of HTTP/1.1.
        var method = http.WebSockets.IsWebSocketRequest ? "WebSocket" : http.Request.Method;
        transcript.Note($"owner: {method} {http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget}");
        foreach (var (name, value) in http.Request.Headers)
            transcript.Note("owner: header", name, value.ToString());
        if (transcript.Exchange.StatesRequestLength && transcript.Exchange.Sent.Length > 0)
            transcript.Note($"owner: length {http.Request.ContentLength}");
        foreach (var (name, value) in transcript.Exchange.ResponseHeaders)
            http.Response.Headers[name] = value;
        return transcript;
    }

    private static void End(Exchange exchange, ServerCallContext call)
    {
        foreach (var (name, value) in exchange.Trailers)
            call.ResponseTrailers.Add(name, value);
        if (exchange.GrpcStatus != 0)
            throw new RpcException(new Status((StatusCode)exchange.GrpcStatus, $"seed {exchange.Seed} says no"));
    }

    private async Task RespondAsync(HttpContext http)
    {
        var transcript = Begin(http);
        var exchange = transcript.Exchange;
        if (exchange.Kind == ExchangeKind.WebSocket)
        {
            await EchoAsync(await http.WebSockets.AcceptWebSocketAsync());
            return;
        }
        var response = http.Response;
        response.StatusCode = exchange.Kind == ExchangeKind.Duplex ? 200 : exchange.Status;
        response.ContentType = exchange.ContentType;
        // A gateway holds a response that it may share for up to two seconds, to see whether it is a stream.
        if (exchange.Kind == ExchangeKind.SlowDownload)
            response.Headers.CacheControl = "no-store";
        if (exchange.StatesResponseLength)
            response.ContentLength = exchange.Returned.Sum(part => part.Length);
        if (exchange.Kind == ExchangeKind.Duplex)
        {
            await transcript.ReadAsync("owner: part", http.Request.Body, exchange.Sent, part => response.Body.WriteAsync(part).AsTask());
        }
        else
        {
            var isSlow = exchange.Kind == ExchangeKind.SlowUpload;
            await transcript.ReadAsync("owner: part", http.Request.Body, exchange.Sent, isSlow ? transcript.AcknowledgeAsync : null);
            await WriteAsync(response, transcript);
        }
        foreach (var (name, value) in exchange.Trailers)
            response.AppendTrailer(name, value);
    }

    private static async Task WriteAsync(HttpResponse response, Transcript transcript)
    {
        foreach (var part in transcript.Exchange.Returned)
        {
            if (transcript.Exchange.Kind == ExchangeKind.SlowDownload)
            {
                await response.Body.FlushAsync();
                await transcript.Received.WaitAsync(response.HttpContext.RequestAborted);
            }
            await response.Body.WriteAsync(part);
        }
    }

    private static async Task EchoAsync(WebSocket socket)
    {
        var message = new MemoryStream();
        var buffer = new byte[16_384];
        while (await socket.ReceiveAsync(buffer, default) is { MessageType: not WebSocketMessageType.Close } received)
        {
            message.Write(buffer, 0, received.Count);
            if (!received.EndOfMessage)
                continue;
            await socket.SendAsync(message.ToArray(), received.MessageType, endOfMessage: true, default);
            message.SetLength(0);
        }
        await socket.CloseOutputAsync(socket.CloseStatus!.Value, socket.CloseStatusDescription, default);
    }
}
