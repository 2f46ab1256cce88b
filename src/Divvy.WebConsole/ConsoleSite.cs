using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Divvy.Access;
using Divvy.Access.Roles;
using Divvy.Coordination;
using Divvy.WebConsole.Hosting;
using Divvy.WebConsole.Metrics;
using Divvy.WebConsole.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;

namespace Divvy.WebConsole;

/// <summary>The web console of one server: its routes and their authorization. The application behind the routes
/// is created on the first request. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ConsoleSite(
    CoordinationServer server, AccessDoor door, MemberSource members, ILoggerFactory loggers) : IAsyncDisposable
{
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
        + " connect-src 'self'; base-uri 'self'; form-action 'self'; frame-ancestors 'none'";

    private const string Unsupported =
        "The console is not available in a trimmed application. Use the divvy command, or publish without trimming.";

    private readonly Lock gate = new();
    private Task<ConsoleApplication>? application;
    private bool isDisposed;

    /// <summary>Blazor Server needs reflection. In a trimmed application this is false, and the trimmer removes
    /// Blazor.</summary>
    [FeatureSwitchDefinition("System.Text.Json.JsonSerializer.IsReflectionEnabledByDefault")]
    [FeatureGuard(typeof(RequiresUnreferencedCodeAttribute))]
#pragma warning disable IL4000 // The analyzer does not know that trimming turns this switch off.
    private static bool IsSupported => JsonSerializer.IsReflectionEnabledByDefault;
#pragma warning restore IL4000

    /// <summary>Maps <c>/console</c>, and <c>/</c> as a redirect to it. Access control must run first.</summary>
    public void Map(IEndpointRouteBuilder endpoints)
    {
        var page = AccessRule.ViewAny with { LoginPath = Links.Login };
        endpoints.MapGet("/", LeadInAsync).WithMetadata(AccessRule.Anybody);
        endpoints.MapGet(Links.Root + "/assets/{name}", AssetFiles.ServeAsync).WithMetadata(AccessRule.Anybody);
        endpoints.MapGet(Links.Login, ServeAsync).WithMetadata(AccessRule.Anybody);
        endpoints.MapPost(Links.Login, ServeAsync).WithMetadata(AccessRule.Anybody);
        endpoints.MapPost(Links.Logout, ServeAsync).WithMetadata(AccessRule.Anybody);
        endpoints.Map(Links.Root + "/_blazor/{**rest}", ServeAsync).WithMetadata(AccessRule.ViewAny);
        endpoints.MapGet(Links.Root + "/data/{name}", ServeAsync).WithMetadata(AccessRule.ViewAny);
        endpoints.MapGet(Links.Root + "/{page?}", ServeAsync).WithMetadata(page);
    }

    /// <summary>Closes the open pages, which would otherwise delay server shutdown.</summary>
    public async ValueTask DisposeAsync()
    {
        Task<ConsoleApplication>? made;
        lock (gate)
            (made, application, isDisposed) = (application, null, true);
        await (made ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (made is { IsCompletedSuccessfully: true })
            await made.Result.DisposeAsync();
    }

    private static Task LeadInAsync(HttpContext http) => Results.Redirect(Links.Root + "/").ExecuteAsync(http);

    private async Task ServeAsync(HttpContext http)
    {
        var headers = http.Response.Headers;
        (headers.ContentSecurityPolicy, headers.XContentTypeOptions) = (Policy, "nosniff");
        (headers.CacheControl, headers.Pragma) = ("no-cache, no-store", "no-cache");
        headers["Referrer-Policy"] = "same-origin";
        if (http.Request.Path == Links.Root)
            await LeadInAsync(http);
        else if (Open() is { } opening)
            await (await opening).ServeAsync(http);
        else if (!IsSupported)
            await Results.Text(Unsupported, statusCode: StatusCodes.Status501NotImplemented).ExecuteAsync(http);
        else
            http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
    }

    private Task<ConsoleApplication>? Open()
    {
        lock (gate)
        {
            if (IsSupported && !isDisposed)
                return application ??= StartAsync();
            return null;
        }
    }

    [RequiresUnreferencedCode(Unsupported)]
    private Task<ConsoleApplication> StartAsync() =>
        Task.Run(() => ConsoleApplication.StartAsync(server, door, members, loggers));
}
