using Divvy.Client.Http;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.AspNetCore.CacheLeases;

/// <summary>Notes that a policy was evaluated for a gateway's read, by middleware or by the endpoint. It never affects
/// the result.</summary>
internal sealed class AuthorizationObserver : IAuthorizationHandler
{
    private static readonly object Seen = new();

    public static bool HasSeen(HttpContext context) => context.Items.ContainsKey(Seen);

    public Task HandleAsync(AuthorizationHandlerContext context)
    {
        // Middleware runs before the request is observed, and passes the request as the resource.
        if (context.Resource is HttpContext request && request.Request.Headers.ContainsKey(CopyProtocol.Header))
            request.Items[Seen] = Seen;
        else
            SharingReporter.Current?.NoteAuthorization();
        return Task.CompletedTask;
    }
}
