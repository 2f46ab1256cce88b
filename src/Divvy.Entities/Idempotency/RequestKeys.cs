using Divvy.Core.Keys;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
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

    /// <summary>The key as an entity keeps it (E37 in docs/design/entities.md). Its name has only what is known to name
    /// the caller, so that a repeat always finds the receipt. What may name the caller is compared there.</summary>
    /// <param name="context">The request.</param>
    /// <param name="scope">Declares its caller; null: nothing does.</param>
    /// <param name="declared">What that has returned.</param>
    public static Once AtEntity(HttpContext context, Func<HttpContext, string?>? scope, string declared)
    {
        var isOwn = scope is not null && scope != IdempotencyScopes.SignedInUser;
        var caller = isOwn
            ? $"declared {RequestCaller.DigestSubject(context.User):x} {declared}"
            : RequestCaller.IdentityOf(context);
        return new()
        {
            Name = ValueNames.Digest($"request/{caller.Length}/{caller}/{Of(context)}"),
            IsOfRequest = true,
            Path = (uint)(KeyHash.Of(context.Request.Method) ^ KeyHash.Of(context.Request.Path.Value ?? "")),
            Credentials = RequestCaller.DigestCredentials(context, isDeclared: isOwn),
        };
    }
}
