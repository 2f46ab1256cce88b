using System.Net;
using Divvy.Client.IO;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Primitives;
using BadHttpRequestException = Microsoft.AspNetCore.Http.BadHttpRequestException;

namespace Divvy.Client.Tunnels.Serving;

/// <summary>A request that has come through a tunnel, with the features and limits that Kestrel gives an HTTP/1.1
/// request.</summary>
internal class TunneledRequest : RequestFeatures, IThreadPoolWorkItem, IHttpRequestFeature,
    IHttpConnectionFeature, IHttpRequestIdentifierFeature, IHttpRequestBodyDetectionFeature,
    IHttpMaxRequestBodySizeFeature, IHttpBodyControlFeature, IHttpMinRequestBodyDataRateFeature,
    IHttpMinResponseDataRateFeature, IConnectionItemsFeature
{
    private static readonly Type[] ownFeatures =
    [
        typeof(IHttpRequestFeature), typeof(IHttpConnectionFeature), typeof(IHttpRequestIdentifierFeature),
        typeof(IHttpRequestBodyDetectionFeature), typeof(IHttpMaxRequestBodySizeFeature),
        typeof(IHttpBodyControlFeature), typeof(IHttpMinRequestBodyDataRateFeature),
        typeof(IHttpMinResponseDataRateFeature), typeof(IConnectionItemsFeature),
    ];

    private readonly uint number;
    private readonly byte[] body;
    private bool isRead;

    /// <exception cref="InvalidDataException">It is not a request that a tunnel may carry.</exception>
    public TunneledRequest(ServedTunnel connection, uint number, HeadReader head)
    {
        (Connection, this.number, Method, RawTarget) = (connection, number, head.ReadText(), head.ReadText());
        while (head.TryReadHeader(out var name, out var value))
            Headers[name] = StringValues.Concat(Headers[name], value);
        body = head.Rest.ToArray();
        if (Method.Length == 0 || !TunnelProtocol.IsPlain(RawTarget) || (Headers.ContentLength ?? 0) != body.Length)
            throw new InvalidDataException("a tunneled request has an invalid method, target or length");
        (Path, QueryString) = RawTarget.IndexOf('?') is >= 0 and var query
            ? (RawTarget[..query], RawTarget[query..])
            : (RawTarget, "");
        var (carrier, options) = (connection.Carrier, connection.Server.Options);
        (ConnectionId, RemoteIpAddress, RemotePort) =
            (carrier.ConnectionId, carrier.RemoteIpAddress, carrier.RemotePort);
        (LocalIpAddress, LocalPort) = (carrier.LocalIpAddress, carrier.LocalPort);
        (MaxRequestBodySize, AllowSynchronousIO) = (options.Limits.MaxRequestBodySize, options.AllowSynchronousIO);
        (Body, Response) = (new BodyStream(this), new(connection, number, HttpMethods.IsHead(Method)));
        Add(typeof(IHttpResponseFeature), Response);
        Add(typeof(IHttpResponseBodyFeature), Response);
        Add(typeof(IHttpRequestLifetimeFeature), Response);
        foreach (var feature in ownFeatures)
            Add(feature, this);
        // A copy, because middleware may replace the certificate for one request.
        if (connection.Tls is { } tls)
            Add(typeof(ITlsConnectionFeature), new TlsConnectionFeature { ClientCertificate = tls.ClientCertificate });
    }

    public ServedTunnel Connection { get; }

    public OutgoingResponse Response { get; }

    /// <summary>They are this request's own, because several callers share the connection.</summary>
    public IDictionary<object, object?> Items { get => field ??= new ConnectionItems(); set; }

    public string Protocol { get; set; } = HttpProtocol.Http11;

    public string Scheme { get => field ?? Connection.Scheme; set; }

    public string Method { get; set; }

    public string PathBase { get; set; } = "";

    public string Path { get; set; }

    public string QueryString { get; set; }

    public string RawTarget { get; set; }

    public IHeaderDictionary Headers { get; set; } = new HeaderDictionary(capacity: 17);

    public Stream Body { get; set; }

    public string ConnectionId { get; set; }

    public IPAddress? RemoteIpAddress { get; set; }

    public IPAddress? LocalIpAddress { get; set; }

    public int RemotePort { get; set; }

    public int LocalPort { get; set; }

    public string TraceIdentifier { get => field ??= $"{ConnectionId}:{number:X8}"; set; }

    public bool CanHaveBody => body.Length > 0;

    public long? MaxRequestBodySize { get; set; }

    public bool AllowSynchronousIO { get; set; }

    /// <summary>Without effect: the server that has the caller's connection watches the rates.</summary>
    public MinDataRate? MinDataRate { get; set; }

    bool IHttpMaxRequestBodySizeFeature.IsReadOnly => isRead;

    void IThreadPoolWorkItem.Execute() => _ = Connection.Server.Run!(this);

    private sealed class BodyStream(TunneledRequest request) : SequentialStream
    {
        private int position;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return new(Take(buffer.Span));
        }

        public override int Read(byte[] buffer, int offset, int count) => request.AllowSynchronousIO
            ? Take(buffer.AsSpan(offset, count))
            : throw new InvalidOperationException(
                "Synchronous operations are disallowed. Call ReadAsync or set AllowSynchronousIO to true instead.");

        private int Take(Span<byte> target)
        {
            request.isRead = true;
            if (request.body.Length > request.MaxRequestBodySize)
            {
                throw new BadHttpRequestException(
                    $"Request body too large. The max request body size is {request.MaxRequestBodySize} bytes.",
                    StatusCodes.Status413PayloadTooLarge);
            }
            var count = Math.Min(target.Length, request.body.Length - position);
            request.body.AsSpan(position, count).CopyTo(target);
            position += count;
            return count;
        }
    }
}
