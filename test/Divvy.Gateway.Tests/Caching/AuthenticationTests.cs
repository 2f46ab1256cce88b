using System.Security.Claims;
using System.Text.Encodings.Web;
using Divvy.Client.AspNetCore;
using Divvy.Gateway.Tests.Cluster;
using Divvy.TestKit;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Divvy.Gateway.Tests.Caching;

/// <summary>A response to a request that the owner authenticated or authorized is not shared unless it says so, not
/// even with an identical request.</summary>
[Trait("Category", "Slow")]
public sealed class AuthenticationTests
{
    private const string Alice = "X-Api-Key: alice";
    private const string Bob = "X-Other-Key: bob";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Response_OwnerCheckedTheCaller_IsNotShared(bool hasFallbackPolicy)
    {
        await using var cluster = await ValueCluster.StartAsync(
            instances: 1,
            options => (options.Cache, options.CacheTtl) = (CacheMode.On, TimeSpan.FromMinutes(5)),
            services: services => AddLogins(services, hasFallbackPolicy),
            endpoints: MapEndpoints);
        // Responses are stored once the gateway has a lease.
        await Eventually.Until(() => IsSharedAsync(cluster, "anonymous", "", ""), "a cached response");
        (string Endpoint, string First, string Second, bool IsShared)[] rows =
        [
            ("plain", "", "", !hasFallbackPolicy),
            ("plain", Alice, Alice, false),
            ("anonymous", Alice, Alice, false),
            ("policy", "", "", false),
            ("authenticates", Bob, Bob, false),
            ("authenticates", "", "", true),
            ("injected", Bob, Bob, false),
            ("authorizes", "", "", false),
            ("public", Alice, "X-Api-Key: carol", true),
            ("shared", Alice, "X-Api-Key: carol", true),
            ("shared-private", "", "", false),
        ];
        var wrong = new List<string>();
        foreach (var row in rows)
        {
            if (await IsSharedAsync(cluster, row.Endpoint, row.First, row.Second) != row.IsShared)
                wrong.Add(row.ToString());
        }
        wrong.ShouldBeEmpty();
    }

    [Fact]
    public async Task Response_OfAnAuthorizedEndpointWithoutAShard_IsNotGivenToThoseWhoWait()
    {
        var sent = new TaskCompletionSource();
        await using var cluster = await ValueCluster.StartAsync(
            instances: 1,
            options => options.Cache = CacheMode.On,
            services: services => AddLogins(services, hasFallbackPolicy: false),
            endpoints: app =>
            {
                MapEndpoints(app);
                app.MapGet("/tenant/unsharded", () => After(sent.Task)).RequireAuthorization("anyone");
            });
        await Eventually.Until(() => IsSharedAsync(cluster, "anonymous", "", ""), "a cached response");

        var callers = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => RawConnection.SendAsync(cluster.Http.BaseAddress!, "/tenant/unsharded", "X-Tenant: t")));
        await IsSharedAsync(cluster, "policy", "", "");
        sent.SetResult();

        var responses = await Task.WhenAll(callers.Select(caller => caller.ReadAsync()));
        Array.ForEach(callers, caller => caller.Dispose());
        responses.Select(response => response.Body).ShouldBeUnique();
    }

    [Fact]
    public async Task OutputCache_OfTheOwner_DoesNotRepeatALease()
    {
        var address = "";
        await using var cluster = await ValueCluster.StartAsync(
            instances: 1,
            options => options.Cache = CacheMode.On,
            services: services => AddLogins(services.AddOutputCache(), hasFallbackPolicy: false),
            endpoints: app =>
            {
                app.Lifetime.ApplicationStarted.Register(() => address = app.Urls.First());
                app.UseOutputCache();
                MapEndpoints(app);
                app.MapGet("/tenant/output", Guid.NewGuid).RequireShard(ShardKey.Header("X-Tenant")).CacheOutput(policy => policy.SetVaryByHost(false));
            });
        await Eventually.Until(() => IsSharedAsync(cluster, "anonymous", "", ""), "a cached response");
        (await IsSharedAsync(cluster, "output", "", "")).ShouldBeTrue();

        using var direct = await RawConnection.SendAsync(new(address), "/tenant/output", "X-Tenant: t");

        var response = await direct.ReadAsync();
        response["Age"].ShouldNotBeEmpty();
        response["Divvy-Copies"].ShouldBeEmpty();
    }

    private static async Task<bool> IsSharedAsync(ValueCluster cluster, string endpoint, string first, string second)
    {
        var bodies = new List<string>();
        foreach (var headers in new[] { first, second })
        {
            using var caller = await RawConnection.SendAsync(
                cluster.Http.BaseAddress!, $"/tenant/{endpoint}", $"X-Tenant: t|{headers}");
            var response = await caller.ReadAsync();
            response.Status.ShouldBe(200, endpoint);
            response["Divvy-Sharing"].ShouldBeEmpty();
            bodies.Add(response.Body);
        }
        return bodies[0] == bodies[1];
    }

    private static void AddLogins(IServiceCollection services, bool hasFallbackPolicy)
    {
        services.AddAuthentication("X-Api-Key")
            .AddScheme<AuthenticationSchemeOptions, HeaderHandler>("X-Api-Key", null)
            .AddScheme<AuthenticationSchemeOptions, HeaderHandler>("X-Other-Key", null);
        var anyone = new AuthorizationPolicyBuilder().RequireAssertion(_ => true).Build();
        services.AddAuthorizationBuilder().AddPolicy("anyone", anyone)
            .SetFallbackPolicy(hasFallbackPolicy ? anyone : null);
        services.AddScoped<Login>();
    }

    private static void MapEndpoints(WebApplication app)
    {
        var group = app.MapGroup("/tenant").RequireShard(ShardKey.Header("X-Tenant"));
        group.MapGet("/plain", Guid.NewGuid);
        group.MapGet("/policy", Guid.NewGuid).RequireAuthorization("anyone");
        var open = group.MapGroup("").AllowAnonymous();
        open.MapGet("/anonymous", Guid.NewGuid);
        open.MapGet("/authenticates", (HttpRequest request) => After(request.HttpContext.AuthenticateAsync("X-Other-Key")));
        open.MapGet("/injected", (Login login, HttpContext context) =>
            After(login.Service.AuthenticateAsync(context, "X-Other-Key")));
        open.MapGet("/authorizes", (IAuthorizationService service, ClaimsPrincipal user) =>
            After(service.AuthorizeAsync(user, "anyone")));
        open.MapGet("/public", (HttpResponse response) => With(response, "public"));
        open.MapGet("/shared", Guid.NewGuid).WithMetadata(new SharedResponseAttribute());
        open.MapGet("/shared-private", (HttpResponse response) => With(response, "private")).WithMetadata(new SharedResponseAttribute());
    }

    private static async Task<Guid> After(Task check)
    {
        await check;
        return Guid.NewGuid();
    }

    private static Guid With(HttpResponse response, string cacheControl)
    {
        response.Headers.CacheControl = cacheControl;
        return Guid.NewGuid();
    }

    private sealed record Login(IAuthenticationService Service);

    /// <summary>The user is the value of the header that has the scheme's name.</summary>
    private sealed class HeaderHandler(
        IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logs, UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, logs, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync() => Task.FromResult(
            Request.Headers.ContainsKey(Scheme.Name)
                ? AuthenticateResult.Success(
                    new AuthenticationTicket(new ClaimsPrincipal(new ClaimsIdentity(Scheme.Name)), Scheme.Name))
                : AuthenticateResult.NoResult());
    }
}
