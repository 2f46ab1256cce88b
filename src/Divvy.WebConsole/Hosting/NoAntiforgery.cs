using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Http;

namespace Divvy.WebConsole.Hosting;

/// <summary>The door keeps other sites' forms out by what browsers say of a request. Blazor would set a cookie all the
/// same, which every restart and every other server of the machine would fail to read, and log as an error.</summary>
internal sealed class NoAntiforgery : IAntiforgery
{
    public AntiforgeryTokenSet GetAndStoreTokens(HttpContext httpContext) => GetTokens(httpContext);

    public AntiforgeryTokenSet GetTokens(HttpContext httpContext) => new(null, null, "", null);

    public Task<bool> IsRequestValidAsync(HttpContext httpContext) => Task.FromResult(false);

    public Task ValidateRequestAsync(HttpContext httpContext) =>
        Task.FromException(new AntiforgeryValidationException("the console issues no tokens"));

    public void SetCookieTokenAndHeader(HttpContext httpContext)
    {
    }
}
