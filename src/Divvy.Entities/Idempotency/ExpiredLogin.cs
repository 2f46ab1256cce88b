using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities;

/// <summary>Recognizes a request that is anonymous only because its login has expired. Its idempotency key would
/// belong to another caller than in its first attempt.</summary>
internal static class ExpiredLogin
{
    /// <summary>False: no login of the request can have failed.</summary>
    public static bool IsPossible(HttpContext context) =>
        (context.Request.Headers.Authorization.Count > 0 || context.Request.Headers.Cookie.Count > 0)
        && context.Features.Get<IAuthenticationFeature>() is not null
        && context.User.Identity?.IsAuthenticated != true;

    /// <summary>Asks the endpoint's schemes, and the default one.</summary>
    public static async Task<bool> IsOfAsync(HttpContext context)
    {
        var schemes = context.RequestServices.GetRequiredService<IAuthenticationSchemeProvider>();
        var usual = await schemes.GetDefaultAuthenticateSchemeAsync().ConfigureAwait(false);
        var named = await FindSchemesAsync(context).ConfigureAwait(false);
        foreach (var scheme in await schemes.GetAllSchemesAsync().ConfigureAwait(false))
        {
            if (scheme.Name != usual?.Name && !named.Contains(scheme.Name))
                continue;
            var login = await context.AuthenticateAsync(scheme.Name).ConfigureAwait(false);
            if (login.Failure is { } failure && HasEnded(scheme, failure))
                return true;
        }

        return false;
    }

    /// <summary>A scheme's cookie is meant for nothing else, but a token can be. The handlers of tokens have no common
    /// exception, but those of ASP.NET Core all use the same word.</summary>
    private static bool HasEnded(AuthenticationScheme scheme, Exception failure) =>
        scheme.HandlerType.IsAssignableTo(typeof(CookieAuthenticationHandler))
        || failure.SafeMessage().Contains("expired", StringComparison.OrdinalIgnoreCase);

    private static async Task<IReadOnlyList<string>> FindSchemesAsync(HttpContext context)
    {
        if (context.GetEndpoint()?.Metadata is not { } metadata
            || context.RequestServices.GetService<IAuthorizationPolicyProvider>() is not { } policies)
            return [];
        var policy = await AuthorizationPolicy.CombineAsync(
            policies, metadata.GetOrderedMetadata<IAuthorizeData>(), metadata.GetOrderedMetadata<AuthorizationPolicy>())
            .ConfigureAwait(false);
        return policy?.AuthenticationSchemes ?? [];
    }
}
