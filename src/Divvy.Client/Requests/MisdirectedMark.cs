using System.Globalization;
using Divvy.Client.AspNetCore;
using Divvy.Client.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Client.Requests;

/// <summary>Tells an endpoint's own 421 from a host's rejection, because only the rejection may be retried. A response
/// of an endpoint names a generation and no revision. A rejection names both or neither.</summary>
internal static class MisdirectedMark
{
    private static readonly object rejected = new();

    /// <summary>Whether a 421 comes from an endpoint that has run.</summary>
    public static bool IsOfEndpoint(HttpResponseMessage response) =>
        response.Headers.NonValidated.Contains(ShardHeaders.Generation)
        && !response.Headers.NonValidated.Contains(ShardHeaders.Revision);

    /// <summary>Keeps the mark of an admitted request, even if an exception handler clears its headers.</summary>
    public static void Admitted(HttpContext context) => context.Response.OnStarting(MarkAsync, context);

    /// <summary>Removes the mark, which the host of another namespace may have set.</summary>
    public static void Rejected(HttpContext context)
    {
        context.Items[rejected] = rejected;
        if (!context.Response.Headers.ContainsKey(ShardHeaders.Revision))
            context.Response.Headers.Remove(ShardHeaders.Generation);
    }

    private static Task MarkAsync(object state)
    {
        var context = (HttpContext)state;
        if (context.Response.StatusCode != StatusCodes.Status421MisdirectedRequest
            || context.Items.ContainsKey(rejected))
            return Task.CompletedTask;
        var generation = context.Features.GetRequiredFeature<IShardFeature>().Generation;
        context.Response.Headers[ShardHeaders.Generation] = generation.Value.ToString(CultureInfo.InvariantCulture);
        context.Response.Headers.Remove(ShardHeaders.Revision);
        return Task.CompletedTask;
    }
}
