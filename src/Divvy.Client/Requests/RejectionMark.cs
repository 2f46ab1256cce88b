using Divvy.Client.Http;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.Requests;

/// <summary>Records that a response is a host's rejection, and not that of an endpoint.</summary>
internal static class RejectionMark
{
    private static readonly object key = new();

    public static bool IsSet(HttpContext context) => context.Items.ContainsKey(key);

    /// <summary>Also removes a generation that would make a 421 look like an endpoint's. The host of another namespace
    /// may have admitted the request before.</summary>
    public static void Set(HttpContext context)
    {
        context.Items[key] = key;
        if (context.Response.StatusCode == StatusCodes.Status421MisdirectedRequest
            && !context.Response.Headers.ContainsKey(ShardHeaders.Revision))
            context.Response.Headers.Remove(ShardHeaders.Generation);
    }
}
