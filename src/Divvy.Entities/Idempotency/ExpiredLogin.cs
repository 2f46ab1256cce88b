using Microsoft.AspNetCore.Authentication;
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

    /// <summary>Other failures do not count, because the credential can be meant for something else. The handlers have
    /// no common exception, but those of ASP.NET Core all use the same word.</summary>
    public static async Task<bool> IsOfAsync(HttpContext context)
    {
        var schemes = context.RequestServices.GetRequiredService<IAuthenticationSchemeProvider>();
        if (await schemes.GetDefaultAuthenticateSchemeAsync().ConfigureAwait(false) is not { } scheme)
            return false;
        var login = await context.AuthenticateAsync(scheme.Name).ConfigureAwait(false);
        return login.Failure?.Message.Contains("expired", StringComparison.OrdinalIgnoreCase) == true;
    }
}
