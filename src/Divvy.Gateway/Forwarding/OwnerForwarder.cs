using Divvy.Client.AspNetCore.Streaming;
using Divvy.Core.Routing;
using Divvy.Gateway.Direct;
using Divvy.Gateway.Instances;
using Divvy.Gateway.Problems;
using Microsoft.AspNetCore.Http;
using Yarp.ReverseProxy.Forwarder;

namespace Divvy.Gateway.Forwarding;

/// <summary>Streams requests to owners and their answers back. Thread-safe.</summary>
/// <param name="forwarder">Copies them.</param>
/// <param name="owners">Finds the owners and sends to them.</param>
/// <param name="direct">Answers plain requests for less.</param>
/// <param name="load">The requests under way to each instance.</param>
internal sealed class OwnerForwarder(
    IHttpForwarder forwarder, HttpMessageInvoker owners, DirectLane direct, InstanceLoad load)
{
    private static readonly ForwarderRequestConfig Streaming = new() { ActivityTimeout = Timeout.InfiniteTimeSpan };

    /// <summary>Answers a request with what its owner says, or with why there is no answer.</summary>
    /// <param name="context">The request.</param>
    /// <param name="key">Its key.</param>
    /// <param name="route">Who has the key's shard, as far as is known; or a replica, which is asked once: if that
    /// comes to nothing, the owner is.</param>
    /// <param name="writer">Of a write: the name by which owners know this gateway's copies.</param>
    /// <returns>Whether it is certain that the owner does not work on it any more.</returns>
    public async Task<bool> SendAsync(HttpContext context, string key, RouteEntry? route, string? writer = null)
    {
        var owner = route?.Owner?.Instance;
        var place = owner is { } instance ? load.TryEnter(instance) : null;
        if (place is null && owner is { } busy)
        {
            await GatewayProblems.BusyAsync(context, $"{load.Limit} requests are in flight to instance {busy}.")
                .ConfigureAwait(false);
            return true;
        }
        try
        {
            if (route is not null && await direct.TryAnswerAsync(context, key, route).ConfigureAwait(false))
                return true;
            return await ForwardAsync(context, owners, new OwnerRequest(key, writer)).ConfigureAwait(false);
        }
        finally
        {
            place?.Leave();
        }
    }

    /// <summary>Streams a response that has already begun to arrive to its caller.</summary>
    public async Task DeliverAsync(HttpContext context, string key, HttpResponseMessage response)
    {
        using var received = new HttpMessageInvoker(new ReceivedHandler(response));
        await ForwardAsync(context, received, new OwnerRequest(key)).ConfigureAwait(false);
    }

    private async ValueTask<bool> ForwardAsync(HttpContext context, HttpMessageInvoker sender, OwnerRequest request)
    {
        using var relayed = RelayedStream.Of(context);
        var error = await forwarder.SendAsync(context, OwnerRequest.AnyOwner, sender, Streaming, request)
            .ConfigureAwait(false);
        if (error == ForwarderError.None)
            return true;
        if (!context.Response.HasStarted && !context.RequestAborted.IsCancellationRequested
            // Then the caller's body was too large, too slow or broken, and the status says which.
            && error is not (ForwarderError.RequestBodyClient or ForwarderError.RequestBodyCanceled))
        {
            var failure = context.Features.Get<IForwarderErrorFeature>()?.Exception;
            await GatewayProblems.UnansweredAsync(context, failure).ConfigureAwait(false);
        }
        return false;
    }

    private sealed class ReceivedHandler(HttpResponseMessage response) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken) => Task.FromResult(response);
    }
}
