using System.Globalization;
using System.Net;
using Divvy.Client.Framing;
using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Client.Peers;
using Divvy.Client.Requests;
using Divvy.Client.Tunnels;
using Divvy.Client.Tunnels.Sending;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using Yarp.ReverseProxy.Forwarder;

namespace Divvy.Client.AspNetCore.Forwarding;

/// <summary>Forwards a small request as a frame of a tunnel, with the result that YARP has over HTTP. Thread-safe.
/// </summary>
internal sealed class TunnelForwarder(ShardHost host)
{
    private readonly TunnelPool tunnels =
        new(host.Peers, host.Namespace, () => host.Verifier.Credential, host.Time, host.Proxies, host.Ended);

    /// <summary>Null: nothing was sent, and the request has to use HTTP.</summary>
    public async ValueTask<ForwarderError?> TrySendAsync(
        HttpContext context, ForwardTarget destination, ForwardExchange exchange, RepeatableBody body,
        CancellationTokenSource attempt)
    {
        var target = RawTarget.Of(context);
        if (!TunnelProtocol.IsPlain(target) || !Fits(context, exchange.Arrival, out var length)
            || OriginOf(destination.Address, context.Request) is not { } origin)
            return null;
        // A handoff forwards a few requests that are already late. Opening a tunnel would cost them a round trip, and
        // in a new process the compilation of both its ends. The warm-up has prepared HTTP.
        var tunnel = destination.IsHandOff
            ? tunnels.FindOpen(origin)
            : tunnels.Find(origin) ?? await tunnels.WaitAsync(origin).ConfigureAwait(false);
        if (tunnel is null)
            return null;
        using var link = context.RequestAborted.UnsafeRegister(
            static source => ((CancellationTokenSource)source!).CancelSafely(), attempt);
        try
        {
            // One byte more shows a body that middleware has replaced with a longer one.
            var bytes = length > 0 ? new byte[length + 1] : [];
            var count = length == 0 ? 0 : await body
                .ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, attempt.Token).ConfigureAwait(false);
            body.Rewind();
            attempt.Token.ThrowIfCancellationRequested();
            using var sent = count == length ? Send(tunnel, context, target, exchange, bytes.AsSpan(0, count)) : null;
            if (sent is null)
                return null;
            exchange.WasSent = true;
            var head = await sent.WaitAsync(attempt.Token).ConfigureAwait(false);
            var mayBeRejection = HttpAttempt.MayBeRejection((HttpStatusCode)head.Status);
            if (!exchange.Accept(context, mayBeRejection ? head.ToMessage(Stream.Null) : null))
                return ForwarderError.None;
            CopyHead(head, context);
            exchange.Arrival.KeepOwnerHeaders();
            if (!sent.TryTakeRest(out var whole))
                await StreamAsync(sent, context.Response, attempt.Token).ConfigureAwait(false);
            else if (!whole.IsEmpty)
                await context.Response.Body.WriteAsync(whole, attempt.Token).ConfigureAwait(false);
            return ForwarderError.None;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            exchange.Failure = failure;
            return Fail(context, exchange, isOfBody: !exchange.WasSent && !attempt.IsCancellationRequested);
        }
    }

    /// <summary>Null: no tunnel is used. An address with a path shares its port with other instances, behind a proxy.
    /// With TLS, a request that came over HTTP/2 stays on it, because its response can have trailers.</summary>
    private static string? OriginOf(string address, HttpRequest request)
    {
        var origin = address.TrimEnd('/');
        var keepsProtocol = !origin.StartsWith("http:", StringComparison.Ordinal)
            && !HttpProtocol.IsHttp11(request.Protocol) && !HttpProtocol.IsHttp10(request.Protocol);
        return keepsProtocol || origin.AsSpan().Count('/') != 2 ? null : origin;
    }

    /// <summary>The body must be one that can be read again, in case the tunnel does not take it.</summary>
    private bool Fits(HttpContext context, RequestArrival arrival, out long length)
    {
        length = 0;
        foreach (var (name, values) in arrival.Headers)
        {
            // HttpClient knows with which separator each header's lines are joined.
            if (values.Count != 1 || name is [] or [':', ..] || Is(name, HeaderNames.Upgrade)
                || Is(name, HeaderNames.Expect) || Is(name, HeaderNames.TransferEncoding)
                || Is(name, HeaderNames.ContentEncoding)
                || (Is(name, HeaderNames.ContentLength)
                    && !long.TryParse(values[0], NumberStyles.None, CultureInfo.InvariantCulture, out length)))
                return false;
        }
        return !HttpMethods.IsConnect(arrival.Method) && (length > 0
            ? length <= TunnelProtocol.MaxBodyBytes && length < host.Options.MaxRepeatedBytes
            : context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == false);
    }

    private static IncomingResponse? Send(
        Tunnel tunnel, HttpContext context, string target, ForwardExchange exchange, ReadOnlySpan<byte> body)
    {
        var (arrival, added) = (exchange.Arrival, exchange.AddedHeaders(context));
        var method = HttpMethods.GetCanonicalizedValue(arrival.Method);
        if (TraceParentHandler.Current is { } trace)
            added.Add((TraceParentHandler.Header, trace));
        if (body.IsEmpty && TunnelProtocol.StatesLength(method))
            added.Add((HeaderNames.ContentLength, "0"));
        using var head = Scratch.Rent();
        head.WriteText(method);
        head.WriteText(target);
        foreach (var (name, values) in arrival.Headers)
        {
            if (!EndToEndHeaders.Excluded.Contains(name) && !added.Has(name))
                head.WriteHeader(name, values[0]);
        }
        foreach (var (name, value) in added)
            head.WriteHeader(name, value);
        head.EndHeaders();
        return tunnel.TrySend(head.Written, body);
    }

    private static void CopyHead(IncomingHead head, HttpContext context)
    {
        var response = context.Features.GetRequiredFeature<IHttpResponseFeature>();
        (response.StatusCode, response.ReasonPhrase, var headers) = (head.Status, head.Reason, response.Headers);
        foreach (var (name, value) in head.Headers)
        {
            if (!EndToEndHeaders.Excluded.Contains(name))
                headers[name] = StringValues.Concat(headers[name], value);
        }
        if (head.Status is StatusCodes.Status204NoContent or StatusCodes.Status205ResetContent
            || head.Headers.Has(HeaderNames.TransferEncoding))
            headers.ContentLength = null;
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
    }

    /// <summary>The headers of a stream go ahead if none of its body has come. A read of no bytes tells.</summary>
    private static async Task StreamAsync(Stream from, HttpResponse to, CancellationToken cancellationToken)
    {
        var first = from.ReadAsync(Memory<byte>.Empty, cancellationToken).AsTask();
        var goesAhead = !first.IsCompletedSuccessfully && to.ContentLength is null;
        await (goesAhead ? Task.WhenAll(to.Body.FlushAsync(cancellationToken), first) : first).ConfigureAwait(false);
        await from.CopyToAsync(to.Body, TunnelProtocol.MaxBodyBytes, cancellationToken).ConfigureAwait(false);
    }

    private static ForwarderError Fail(HttpContext context, ForwardExchange exchange, bool isOfBody)
    {
        var response = context.Response;
        if (response.HasStarted)
        {
            context.Abort();
            return ForwarderError.ResponseBodyDestination;
        }
        if (exchange.HasResponse)
            response.Clear();
        if (context.RequestAborted.IsCancellationRequested)
            response.StatusCode = StatusCodes.Status499ClientClosedRequest;
        if (!isOfBody)
            return ForwarderError.Request;
        response.StatusCode =
            (exchange.Failure as BadHttpRequestException)?.StatusCode ?? StatusCodes.Status400BadRequest;
        return ForwarderError.RequestBodyClient;
    }

    private static bool Is(string name, string other) => name.Equals(other, StringComparison.OrdinalIgnoreCase);
}
