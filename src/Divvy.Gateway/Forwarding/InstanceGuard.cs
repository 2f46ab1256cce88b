using System.Net;
using System.Net.Http.Headers;
using Divvy.Client.Http;
using Divvy.Client.Routing;
using Divvy.Gateway.Instances;
using Divvy.Gateway.Problems;

namespace Divvy.Gateway.Forwarding;

/// <summary>Makes one attempt: chooses the version of HTTP, limits how long the instance may be silent, and keeps
/// requests from instances that do not respond.</summary>
/// <remarks>Who refuses connections is dead or about to be replaced: a request waits for the next owner, as the routing
/// handler does after each failed connection. Who takes requests and does not answer them may stay the owner for long:
/// its requests are refused at once.</remarks>
/// <param name="router">Knows the owners' sessions.</param>
/// <param name="limits">Limits and times.</param>
/// <param name="instances">How they have fared.</param>
/// <param name="time">The clock.</param>
internal sealed class InstanceGuard(
    ShardRouter router, ForwardingLimits limits, InstanceStandings instances, TimeProvider time) : DelegatingHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var target = request.RequestUri!;
        var standing = instances.Of(target.Authority);
        if (!standing.Hangs.TryPass())
            throw ForwardingException.Hangs(target.Authority);
        if (!standing.Refuses.TryPass())
            throw new HttpRequestException(HttpRequestError.ConnectionError, $"{target.Authority} cannot be reached");
        // With TLS the name has to be the certificate's, and not the one that the caller knows the gateway by.
        if (target.Scheme == Uri.UriSchemeHttps)
            request.Headers.Host = null;
        var caller = OwnerRequest.Of(request);
        // A gRPC stream has no response headers until its first message. gRPC has deadlines of its own.
        var patience = caller.IsGrpc ? Timeout.InfiniteTimeSpan : limits.ResponseTimeout;
        using var silence = new SafeTimeout(patience, time);
        using var link = cancellationToken.UnsafeRegister(
            static source => ((CancellationTokenSource)source!).CancelSafely(), silence);
        caller.Wait?.Watch(silence, patience);
        try
        {
            if (caller.PrefersHttp2 && target.Scheme == Uri.UriSchemeHttp)
                await ChooseVersionAsync(request, caller, standing.Http2).ConfigureAwait(false);
            var response = await base.SendAsync(request, silence.Token).ConfigureAwait(false);
            standing.Answered();
            if (SizeOf(response.Headers) + SizeOf(response.Content.Headers) <= limits.MaxHeaderBytes)
                return response;
            response.Dispose();
            throw ForwardingException.LargeHeaders(target.Authority, limits.MaxHeaderBytes);
        }
        catch (HttpRequestException failure) when (HttpAttempt.WasNotSent(failure))
        {
            standing.Refuses.Failed();
            throw;
        }
        catch (OperationCanceledException failure) when (failure.InnerException is TimeoutException)
        {
            // Only a connection that does not come about ends like this.
            standing.Refuses.Failed();
            throw new HttpRequestException(
                HttpRequestError.ConnectionError, $"{target.Authority} cannot be reached", failure);
        }
        catch (Exception) when (silence.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            standing.Hangs.Failed();
            throw ForwardingException.Silent(request.ShardKey(), target.Authority, patience);
        }
    }

    private static int SizeOf(HttpHeaders headers)
    {
        var size = 0;
        foreach (var (name, values) in headers.NonValidated)
        {
            foreach (var value in values)
                size += name.Length + value.Length;
        }
        return size;
    }

    /// <summary>Keeps the caller's HTTP/2 if the owner supports it, because only that has trailers and streams in both
    /// directions at once.</summary>
    private async Task ChooseVersionAsync(HttpRequestMessage request, OwnerRequest caller, Http2Probe probe)
    {
        var session = router.Find(request.ShardKey())?.Owner?.Session;
        if (await probe.IsSupportedAsync(request.RequestUri!, session).ConfigureAwait(false))
        {
            request.Version = HttpVersion.Version20;
            request.VersionPolicy = HttpVersionPolicy.RequestVersionExact;
        }
        else if (caller.IsGrpc)
        {
            throw ForwardingException.NoHttp2(request.RequestUri!.Authority);
        }
    }
}
