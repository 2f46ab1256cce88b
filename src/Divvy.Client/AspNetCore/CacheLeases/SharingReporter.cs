using Divvy.Client.Http;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.AspNetCore.CacheLeases;

/// <summary>Tells a gateway, in <see cref="CopyProtocol.SharingHeader"/>, whether the response to a read is for all
/// callers or only for the one that the application checked.</summary>
/// <remarks>A caller counts as checked if the request has an authenticated user, if an authorization policy was
/// evaluated, or if the endpoint ran an authentication scheme that found credentials. Only reads whose responses a
/// gateway would store are observed.</remarks>
internal sealed class SharingReporter
{
    private static readonly AsyncLocal<SharingReporter?> Observed = new();

    private readonly HttpContext context;
    private readonly AuthenticationObserver? authentication;
    private volatile bool isAuthorized;

    /// <summary>The request has been admitted to a shard, and another reporter has taken over.</summary>
    private bool isReplaced;

    private SharingReporter(HttpContext context, bool watchesSchemes)
    {
        this.context = context;
        if (watchesSchemes && context.RequestServices is { } services
            && services.GetService<IAuthenticationSchemeProvider>() is not null)
            context.RequestServices = authentication = new AuthenticationObserver(services);
    }

    /// <summary>The reporter of the request that the calling code runs for, if it is observed.</summary>
    public static SharingReporter? Current => Observed.Value;

    /// <summary>Observes a request until its response starts.</summary>
    /// <param name="context">The request.</param>
    /// <param name="isAdmitted">False: it has just arrived, and its endpoint may require no shard.</param>
    public static void Observe(HttpContext context, bool isAdmitted)
    {
        var former = Observed.Value?.context == context ? Observed.Value : null;
        former?.isReplaced = true;
        var reporter = Observed.Value = new SharingReporter(context, watchesSchemes: isAdmitted);
        reporter.isAuthorized = former?.isAuthorized == true;
        context.Response.OnStarting(reporter.ReportAsync);
    }

    /// <summary>Safe to call from work that outlives the request.</summary>
    public void NoteAuthorization() => isAuthorized = true;

    private async Task ReportAsync()
    {
        if (isReplaced)
            return;
        var headers = context.Response.Headers;
        if (context.GetEndpoint()?.Metadata.GetMetadata<SharedResponseAttribute>() is not null)
        {
            headers[CopyProtocol.SharingHeader] = CopyProtocol.Public;
        }
        else if (IsAuthorized() || context.User.Identities.Any(identity => identity.IsAuthenticated)
            || (authentication is not null && await authentication.FoundCredentialsAsync().ConfigureAwait(false)))
        {
            headers[CopyProtocol.SharingHeader] = CopyProtocol.Authenticated;
        }
    }

    /// <summary>The metadata covers applications that replace the authorization service.</summary>
    private bool IsAuthorized() =>
        isAuthorized || AuthorizationObserver.HasSeen(context)
        || (context.GetEndpoint()?.Metadata is { } metadata && metadata.GetMetadata<IAuthorizeData>() is not null
            && metadata.GetMetadata<IAllowAnonymous>() is null);
}
