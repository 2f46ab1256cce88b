using Microsoft.AspNetCore.Http;

namespace Divvy.Entities;

/// <summary>Reads the idempotency key of an HTTP request.</summary>
internal static class RequestKeys
{
    /// <summary>The header is specified as a quoted string, and is often sent without quotes.</summary>
    public static string Of(HttpContext context) => context.Request.Headers[IdempotentEndpoint.Header].ToString() switch
    {
        ['"', .. var quoted, '"'] => quoted,
        var plain => plain,
    };

    /// <summary>The key together with its caller, as an entity keeps it (E37 in docs/design/entities.md). Null: a user
    /// is signed in, and nothing says which.</summary>
    /// <param name="context">The request.</param>
    /// <param name="declared">What the endpoint has declared as its caller; null: it declares nothing.</param>
    public static string? WithCaller(HttpContext context, string? declared)
    {
        var user = context.User;
        if (declared is null && user.Identities.Any(one => one.IsAuthenticated) && !RequestCaller.HasSubject(user))
            return null;
        var caller = declared is null
            ? RequestCaller.IdentityOf(context)
            : $"declared {RequestCaller.DigestUser(user, declared):x} {declared}";
        return $"request/{caller.Length}/{caller}/{Of(context)}";
    }
}
