using System.Globalization;
using System.Net;
using Divvy.Client.Http;
using Divvy.Client.Requests;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Client.AspNetCore.Admission;

/// <summary>Keeps an endpoint's own 421 or 503 from looking like a host's rejection, which routers retry. An endpoint
/// can pass on such a response from another service, with its headers.</summary>
/// <remarks>An endpoint's 421 names a generation and no revision, and a host's names both or neither. Only a host's 503
/// says whether the request was executed.</remarks>
internal static class EndpointResponses
{
    /// <summary>Marks the response of an admitted request, even if an exception handler clears its headers.</summary>
    public static void Watch(HttpContext context) => context.Response.OnStarting(MarkAsync, context);

    private static Task MarkAsync(object state)
    {
        var context = (HttpContext)state;
        if (!HttpAttempt.MayBeRejection((HttpStatusCode)context.Response.StatusCode) || RejectionMark.IsSet(context))
            return Task.CompletedTask;
        var generation = context.Features.GetRequiredFeature<IShardFeature>().Generation;
        context.Response.Headers[ShardHeaders.Generation] = generation.Value.ToString(CultureInfo.InvariantCulture);
        context.Response.Headers.Remove(ShardHeaders.Revision);
        context.Response.Headers.Remove(ShardHeaders.NotExecuted);
        return Task.CompletedTask;
    }
}
