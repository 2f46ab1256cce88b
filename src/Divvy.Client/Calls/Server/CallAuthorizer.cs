using System.Security.Claims;
using Divvy.Client.Peers;
using Divvy.Core.Identity;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Calls.Server;

/// <summary>Evaluates the <c>[Authorize]</c> attributes of call handlers and entities, once for each connection.
/// Thread-safe.</summary>
/// <remarks>The principal is what the application's authentication makes of the request that opens the connection,
/// plus the claims of the peer's credential. Those alone do not count as a login.</remarks>
internal sealed partial class CallAuthorizer(
    IEnumerable<CallMethod> methods, IServiceProvider services, TimeProvider time) : IHostedService
{
    private const string UserClaim = "divvy:user";
    private const string RoleClaim = "divvy:role";

    /// <summary>The least time between two evaluations for one caller.</summary>
    private static readonly TimeSpan leastLife = TimeSpan.FromSeconds(5);

    private readonly CallGuard[] guarded =
    [
        .. methods.SelectMany(method => method.RequestGuards.Append(method)).Where(guard => guard.HasPolicy),
    ];

    /// <summary>Stops the application if a policy does not exist.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var method in guarded)
            await PolicyOfAsync(method).ConfigureAwait(false);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>For a caller in this process: as if it had opened a connection.</summary>
    public async Task<CallerRights> AuthorizeLocalAsync(PeerIdentity? peer, ShardCallOptions options, Uri? address)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, address);
        options.PrepareConnection?.Invoke(request);
        var scope = services.CreateAsyncScope();
        await using var _ = scope.ConfigureAwait(false);
        var context = new DefaultHttpContext { RequestServices = scope.ServiceProvider };
        context.Request.Method = HttpMethods.Get;
        context.Request.Scheme = address?.Scheme ?? Uri.UriSchemeHttp;
        context.Request.Host = new(address?.Authority ?? "localhost");
        foreach (var (name, values) in request.Headers.NonValidated)
            context.Request.Headers[name] = values.ToArray();
        // The verdict is kept for all callers in this process, so a handler must not see the current user's request.
        Task<CallerRights> verdict;
        using (ExecutionContext.SuppressFlow())
            verdict = Task.Run(() => AuthorizeAsOwnRequestAsync(context, peer));
        return await verdict.ConfigureAwait(false);
    }

    public async Task<CallerRights> AuthorizeAsync(HttpContext context, PeerIdentity? peer)
    {
        var forbidden = new HashSet<CallGuard>();
        var expiries = new List<DateTimeOffset?>();
        foreach (var method in guarded)
        {
            try
            {
                if (!await MeetsAsync(context, peer, method, expiries).ConfigureAwait(false))
                    forbidden.Add(method);
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                // The connection also carries the calls that have other policies, or none.
                forbidden.Add(method);
                var logger = services.GetRequiredService<ILogger<CallAuthorizer>>().Escaped();
                LogPolicyFailed(logger, failure, method.Name);
            }
        }
        // A handler may accept a token for a while after its end; the connection would be useless.
        var earliest = time.GetUtcNow() + leastLife;
        return new(peer, forbidden, expiries.Min() is { } end ? Max(end, earliest) : null) { DeniesUntil = earliest };
    }

    [LoggerMessage(LogLevel.Warning, "Failed to evaluate the authorization policy of {Guard}; it denies the caller.")]
    private static partial void LogPolicyFailed(ILogger logger, Exception failure, string guard);

    [LoggerMessage(LogLevel.Debug, "The scheme {Scheme} cannot sign in the caller of a call, so it has no login.")]
    private static partial void LogSchemeFailed(ILogger logger, Exception failure, string scheme);

    private static DateTimeOffset Max(DateTimeOffset one, DateTimeOffset other) => one > other ? one : other;

    /// <summary>A caller that is no host also has the name that its role had in earlier versions.</summary>
    private static ClaimsIdentity IdentityOf(PeerIdentity? peer)
    {
        if (peer is null)
            return new();
        string[] roles = peer.IsHost
            ? [CredentialSignature.HostRole]
            : [CredentialSignature.ViewRole, CredentialSignature.CallRole];
        return new([new Claim(UserClaim, peer.User), .. roles.Select(role => new Claim(RoleClaim, role))]);
    }

    private Task<CallerRights> AuthorizeAsOwnRequestAsync(HttpContext context, PeerIdentity? peer)
    {
        services.GetService<IHttpContextAccessor>()?.HttpContext = context;
        return AuthorizeAsync(context, peer);
    }

    /// <summary>It adds the ends of the caller's logins to a list.</summary>
    private async Task<bool> MeetsAsync(
        HttpContext context, PeerIdentity? peer, CallGuard method, List<DateTimeOffset?> expiries)
    {
        var policy = await PolicyOfAsync(method).ConfigureAwait(false);
        var user = new ClaimsPrincipal();
        foreach (var scheme in await SchemesOfAsync(policy).ConfigureAwait(false))
        {
            var login = await AuthenticateAsync(context, scheme).ConfigureAwait(false);
            user.AddIdentities(login.Principal?.Identities ?? []);
            expiries.Add(login.Ticket?.Properties.ExpiresUtc);
        }
        user.AddIdentity(IdentityOf(peer));
        var verdict = await context.RequestServices.GetRequiredService<IAuthorizationService>()
            .AuthorizeAsync(user, context, policy).ConfigureAwait(false);
        return verdict.Succeeded;
    }

    /// <summary>Some handlers work only after the step that the authentication middleware gives them, and some only on
    /// a real connection. A policy can still admit a caller without a login.</summary>
    private async Task<AuthenticateResult> AuthenticateAsync(HttpContext context, string scheme)
    {
        var handlers = context.RequestServices.GetRequiredService<IAuthenticationHandlerProvider>();
        if (await handlers.GetHandlerAsync(context, scheme).ConfigureAwait(false)
            is not IAuthenticationRequestHandler handler)
            return await context.AuthenticateAsync(scheme).ConfigureAwait(false);
        try
        {
            return await handler.HandleRequestAsync().ConfigureAwait(false)
                ? AuthenticateResult.NoResult()
                : await context.AuthenticateAsync(scheme).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is InvalidOperationException or NotSupportedException)
        {
            LogSchemeFailed(services.GetRequiredService<ILogger<CallAuthorizer>>().Escaped(), failure, scheme);
            return AuthenticateResult.NoResult();
        }
    }

    private async Task<AuthorizationPolicy> PolicyOfAsync(CallGuard method)
    {
        var policies = services.GetService<IAuthorizationPolicyProvider>() ?? throw new InvalidOperationException(
            $"The handler of call '{method.Name}' has [Authorize]: call builder.Services.AddAuthorization().");
        try
        {
            var combined = new AuthorizationPolicyBuilder();
            if (method.Authorization.Count > 0
                && await AuthorizationPolicy.CombineAsync(policies, method.Authorization).ConfigureAwait(false)
                    is { } named)
                combined.Combine(named);
            var own = method.Requirements.SelectMany(attribute => attribute.GetRequirements());
            return combined.AddRequirements([.. own]).Build();
        }
        catch (InvalidOperationException missing)
        {
            throw new InvalidOperationException($"The handler of call '{method.Name}': {missing.Message}", missing);
        }
    }

    private async Task<IReadOnlyList<string>> SchemesOfAsync(AuthorizationPolicy policy) =>
        policy.AuthenticationSchemes.Count > 0 ? policy.AuthenticationSchemes
        : services.GetService<IAuthenticationSchemeProvider>() is { } schemes
            && await schemes.GetDefaultAuthenticateSchemeAsync().ConfigureAwait(false) is { } standard
            ? [standard.Name]
        : [];
}
