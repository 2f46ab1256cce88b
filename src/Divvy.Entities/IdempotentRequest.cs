using System.Security.Claims;
using Divvy.Entities.Protocol;
using Microsoft.AspNetCore.Http;

namespace Divvy.Entities;

/// <summary>The HTTP request with an <c>Idempotency-Key</c> that the current code runs for. Thread-safe.</summary>
internal sealed class IdempotentRequest(HttpContext context)
{
    public const string Header = "Idempotency-Key";

    private static readonly AsyncLocal<IdempotentRequest?> ambient = new();

    private readonly CallCounter calls = new();
    private volatile HttpContext? request = context;

    /// <summary>A WebSocket makes many calls that are not repeats of those of another.</summary>
    public static bool HasKey(HttpContext context) =>
        context.Request.Headers[Header] is [{ Length: > 0 }, ..]
        && context.Request.Method is not ("GET" or "HEAD" or "CONNECT");

    /// <summary>The header and the user, so that nobody can obtain another user's result.</summary>
    public static string KeyOf(HttpContext context)
    {
        var claim = context.User.FindFirst(ClaimTypes.NameIdentifier) ?? context.User.FindFirst("sub");
        var user = claim is null ? context.User.Identity?.Name : $"{claim.Issuer} {claim.Value}";
        return $"{user?.Length}/{user}/{context.Request.Headers[Header]}";
    }

    /// <summary>Null: the current code does not run for such a request.</summary>
    public static Once? Identify(string type, string key) => ambient.Value is { request: { } context } current
        ? new() { Name = ValueNames.Digest($"{current.calls.Next(new() { Type = type, Key = key })}/{KeyOf(context)}") }
        : null;

    /// <summary>Runs an endpoint whose calls to entities use the request's key.</summary>
    public static async Task RunAsync(HttpContext context, RequestDelegate next)
    {
        var current = ambient.Value = new(context);
        try
        {
            await next(context).ConfigureAwait(false);
        }
        finally
        {
            current.request = null;
        }
    }
}
