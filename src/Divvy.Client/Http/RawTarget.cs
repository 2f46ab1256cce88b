using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Client.Http;

/// <summary>Keeps the path and query of a request as its caller sent them, so that the request that is executed is the
/// one that was routed.</summary>
/// <remarks><see cref="Uri"/> turns backslashes into slashes, removes dot segments and changes escapes. A server does
/// not, or does it differently.</remarks>
internal static class RawTarget
{
    private static readonly UriCreationOptions Unchanged = new()
    {
        DangerousDisablePathAndQueryCanonicalization = true,
    };

    /// <summary>The path and query of an incoming request.</summary>
    public static string Of(HttpContext context)
    {
        var raw = context.Features.Get<IHttpRequestFeature>()?.RawTarget;
        if (raw is ['/', ..])
            return raw.AsSpan().ContainsAnyExceptInRange('!', '~') ? Escape(raw) : raw;
        var request = context.Request;
        if (Uri.TryCreate(raw, UriKind.Absolute, out var absolute))
            return PathOf(absolute, request) + (raw.IndexOf('?') is >= 0 and var query ? Escape(raw[query..]) : "");
        return request.PathBase.ToUriComponent() + request.Path.ToUriComponent() + request.QueryString.Value;
    }

    /// <summary>A URI that <see cref="HttpClient"/> sends with exactly this path and query.</summary>
    /// <param name="baseAddress">Scheme and authority, and perhaps a path that comes first.</param>
    /// <param name="target">Begins with a slash, and is escaped as far as HTTP requires.</param>
    public static Uri ToUri(string baseAddress, string target)
    {
        var text = string.Concat(baseAddress.AsSpan().TrimEnd('/'), target);
        // Some members of a URI without canonicalization throw, and logging handlers call them.
        return Uri.TryCreate(text, UriKind.Absolute, out var plain) && plain.PathAndQuery == target
            ? plain
            : new Uri(text, in Unchanged);
    }

    /// <summary>The path of a target in absolute form, as the owner must get it to decode what was routed here.
    /// </summary>
    /// <remarks>Kestrel routes by <see cref="Uri.AbsolutePath"/>, and decodes it only if the caller has sent a percent
    /// sign. Otherwise, the escapes that <see cref="Uri"/> has added, such as that of <c>^</c>, are part of the key.
    /// </remarks>
    private static string PathOf(Uri absolute, HttpRequest request)
    {
        var path = absolute.AbsolutePath;
        var hasOwnEscapes = absolute.OriginalString.Split('?')[0].Contains('%');
        var isUndecoded = !hasOwnEscapes && request.PathBase.Value + request.Path.Value == path;
        return isUndecoded ? path.Replace("%", "%25", StringComparison.Ordinal) : path;
    }

    /// <summary>HTTP/2 lets characters into a target that would end it in HTTP/1.1, such as a space.</summary>
    private static string Escape(string target) => string.Concat(target.EnumerateRunes().Select(rune =>
        rune.Value is >= '!' and <= '~' ? rune.ToString() : Uri.EscapeDataString(rune.ToString())));
}
