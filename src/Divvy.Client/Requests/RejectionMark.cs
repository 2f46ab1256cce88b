using System.Globalization;
using System.Net;
using Divvy.Client.AspNetCore;
using Divvy.Client.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Client.Requests;

/// <summary>Keeps an endpoint's own 421 or 503 from looking like a host's rejection, which routers retry. An endpoint
/// can pass on such a response from another service, with its headers.</summary>
/// <remarks>An endpoint's 421 names a generation and no revision, and a host's names both or neither. Only a host's 503
/// says whether the request was executed.</remarks>
internal static class RejectionMark
{
    private static readonly object rejected = new();

    /// <summary>Whether a 421 comes from an endpoint that has run.</summary>
    public static bool IsOfEndpoint(HttpResponseMessage response) =>
        response.Headers.NonValidated.Contains(ShardHeaders.Generation)
        && !response.Headers.NonValidated.Contains(ShardHeaders.Revision);

    /// <summary>Marks the response of an admitted request, even if an exception handler clears its headers.</summary>
    public static void Admitted(HttpContext context) => context.Response.OnStarting(MarkAsync, context);

    /// <summary>Marks a response as a host's. The host of another namespace may have admitted the request before.
    /// </summary>
    public static void Rejected(HttpContext context)
    {
        context.Items[rejected] = rejected;
        if (context.Response.StatusCode == StatusCodes.Status421MisdirectedRequest
            && !context.Response.Headers.ContainsKey(ShardHeaders.Revision))
            context.Response.Headers.Remove(ShardHeaders.Generation);
    }

    private static Task MarkAsync(object state)
    {
        var context = (HttpContext)state;
        if (!HttpAttempt.MayBeRejection((HttpStatusCode)context.Response.StatusCode)
            || context.Items.ContainsKey(rejected))
            return Task.CompletedTask;
        var generation = context.Features.GetRequiredFeature<IShardFeature>().Generation;
        context.Response.Headers[ShardHeaders.Generation] = generation.Value.ToString(CultureInfo.InvariantCulture);
        context.Response.Headers.Remove(ShardHeaders.Revision);
        context.Response.Headers.Remove(ShardHeaders.NotExecuted);
        return Task.CompletedTask;
    }
}
