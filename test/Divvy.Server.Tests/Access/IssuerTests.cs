using Divvy.Access.Users;
using Divvy.TestKit;
using Microsoft.AspNetCore.Http;

namespace Divvy.Server.Tests.Access;

/// <summary>The token formats of real issuers, and their keys over time. The issuer is a real HTTP server; time is virtual.</summary>
[Trait("Category", "Slow")]
public sealed class IssuerTests : IAsyncLifetime
{
    private const string OnCall = """ "aud":"divvy","groups":["on-call"] """;
    private const string Cognito = """ "audienceClaim":"client_id","requiredClaims":{"token_use":"access"},"roleClaim":"cognito:groups" """;

    private static readonly TimeSpan gap = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan interval = TimeSpan.FromMinutes(1);

    private readonly DoorBench bench = new(new UsersFile());
    private MockIssuer issuer = null!;

    public async Task InitializeAsync()
    {
        issuer = await MockIssuer.StartAsync();
        Trust();
    }

    public async Task DisposeAsync()
    {
        bench.Dispose();
        await issuer.DisposeAsync();
    }

    [Theory]
    // Keycloak
    [InlineData("realm_access.roles", """ "realm_access":{"roles":["offline_access","on-call"]} """, 200)]
    [InlineData("resource_access.divvy.roles", """ "resource_access":{"divvy":{"roles":["on-call"]}} """, 200)]
    [InlineData("resource_access.divvy.roles", """ "resource_access":{"shop":{"roles":["on-call"]}} """, 403)]
    [InlineData("resource_access.a.b.roles", """ "resource_access":{"a":{"roles":[]},"a.b.roles":{},"a.b":{"roles":["on-call"]}} """, 200)]
    [InlineData("resource_access.a.roles", """ "resource_access":{"a.roles":{"roles":["on-call"]}} """, 403)]
    // Auth0; a claim with exactly the name takes precedence over a path
    [InlineData("https://example.com/roles", """ "https://example.com/roles":["on-call"] """, 200)]
    [InlineData("https://example.com/app.roles", """ "https://example.com/app":{"roles":["on-call"]} """, 200)]
    [InlineData("app.roles", """ "app.roles":[],"app":{"roles":["on-call"]} """, 403)]
    // Entra ID, Okta and RFC 9068
    [InlineData("roles", """ "roles":["on-call"] """, 200)]
    [InlineData("scp", """ "scp":"User.Read on-call" """, 200)]
    [InlineData("scp", """ "scp":["openid","on-call"] """, 200)]
    [InlineData("scope", """ "scope":"openid  on-call profile" """, 200)]
    [InlineData("scope", """ "scope":"openid not-on-call" """, 403)]
    [InlineData("groups", """ "groups":"formerly on-call" """, 403)]
    // Kubernetes
    [InlineData("kubernetes.io.serviceaccount.name", """ "kubernetes.io":{"namespace":"shop","serviceaccount":{"name":"on-call"}} """, 200)]
    [InlineData("kubernetes.io.namespace.name", """ "kubernetes.io":{"namespace":"on-call"} """, 403)]
    public async Task RoleClaim_InAnIssuersFormat_GrantsOnlyItsValues(string roleClaim, string claims, int status)
    {
        Trust($""" "roleClaim":"{roleClaim}" """);

        (await ShowAsync(issuer.Token($""" "aud":["account","divvy"],{claims}"""))).ShouldBe(status);
    }

    [Theory]
    [InlineData(Cognito, """ "client_id":"divvy","token_use":"access" """, 200, "Audit: ann")]
    [InlineData(Cognito, """ "client_id":"shop","token_use":"access" """, 401, "another audience")]
    [InlineData(Cognito, """ "client_id":"divvy","token_use":"id" """, 401, "claim token_use")]
    [InlineData(Cognito, """ "aud":"divvy","token_use":"id" """, 401, "no claim client_id")]
    [InlineData(""" "roleClaim":"cognito:groups" """, """ "client_id":"divvy","token_use":"access" """, 401, "audienceClaim")]
    public async Task CognitoToken_IsAcceptedOnlyIfTheFileAsksForIt(string settings, string claims, int status, string logged)
    {
        Trust(settings);

        (await ShowAsync(issuer.Token($""" "cognito:groups":["on-call"],{claims}"""))).ShouldBe(status);

        bench.Log.Text.ShouldContain(logged);
    }

    [Fact]
    public async Task KubernetesIssuer_WithItsOwnAuthorityAndABearerToken_IsDiscovered()
    {
        using var authority = new TestAuthority();
        using var certificate = authority.Issue("localhost");
        await using var cluster = await MockIssuer.StartAsync(certificate);
        bench.Write(cluster.RequiredToken = "of-the-pod", "token");
        bench.Write(authority.Certificate.ExportCertificatePem(), "ca.crt");
        bench.Write($$$"""
            {"issuers":[{"issuer":"kubernetes","audience":"divvy","discoveryUrl":"{{{cluster.Url}}}/.well-known/openid-configuration",
            "caFile":"ca.crt","tokenFile":"token","roleClaim":"sub","roles":{"system:serviceaccount:shop:ops":["operate"]}}]}
            """);

        (await ShowAsync(cluster.Token(""" "iss":"kubernetes","aud":["divvy"],"sub":"system:serviceaccount:shop:ops" """))).ShouldBe(200);
    }

    [Fact]
    public async Task NewKey_DuringAFloodOfUnknownKeyIds_IsAcceptedAfterOneFetch()
    {
        (await ShowAsync(issuer.Token(OnCall))).ShouldBe(200);
        var forged = Enumerable.Range(0, 50).Select(id => ShowAsync(issuer.Token(OnCall, "forged", $$"""{"alg":"RS256","kid":"{{id}}"}"""))).ToList();
        issuer.Published = ["first", "second"];

        var rotated = ShowAsync(issuer.Token(OnCall, "second"));
        (await ShowAsync(issuer.Token(OnCall))).ShouldBe(200);
        issuer.Fetches.ShouldBe(1);
        bench.Time.Advance(gap);

        (await rotated).ShouldBe(200);
        (await Task.WhenAll(forged)).ShouldAllBe(status => status == 401);
        issuer.Fetches.ShouldBe(2);
    }

    [Theory]
    [InlineData("second")]
    [InlineData(null)]
    public async Task WithdrawnKey_WithoutAnyRequest_EndsStreamsAndSessions(string? successor)
    {
        var (token, login) = (issuer.Token(OnCall), bench.Request());
        (await ShowAsync(token)).ShouldBe(200);
        var stream = bench.Caller;
        await bench.Door.LogInAsync(login, token);
        Trust(""" "nameClaim":"sub" """);
        stream.IsUser.ShouldBeTrue("a change of the users file keeps the keys");

        issuer.Published = successor is null ? [] : [successor];
        bench.Time.Jump(interval);
        await bench.Time.WaitForTimerAsync(interval);

        stream.IsUser.ShouldBeFalse();
        (await bench.AskAsync($"Cookie: {login.Response.Headers.SetCookie.ToString().Split(';')[0]}")).ShouldBe(401);
        bench.Time.Advance(gap);
        (await ShowAsync(token)).ShouldBe(401);
    }

    [Fact]
    public async Task Issuer_ThatRefusesConnections_IsNamedToTheCallerAndInTheLog()
    {
        var (token, url) = (issuer.Token(OnCall), issuer.Url);
        await issuer.StopAsync();
        var (http, grpc) = (bench.Request($"Authorization: Bearer {token}"), bench.Request($"Authorization: Bearer {token}|Content-Type: application/grpc"));

        await bench.Door.InvokeAsync(http, _ => Task.CompletedTask);
        await bench.Door.InvokeAsync(grpc, _ => Task.CompletedTask);

        http.Response.StatusCode.ShouldBe(503);
        grpc.Response.Headers.GrpcStatus.ToString().ShouldBe("14");
        Uri.UnescapeDataString(grpc.Response.Headers.GrpcMessage!).ShouldContain($"cannot fetch the keys of its issuer {url}");
        bench.Log.Details.Where(line => line.StartsWith("Failed to fetch")).ShouldHaveSingleItem().ShouldContain("refused");
    }

    [Fact]
    public async Task Issuer_ThatHangs_DelaysOneRequestAndKeepsKnownKeys()
    {
        (await ShowAsync(issuer.Token(OnCall))).ShouldBe(200);
        issuer.Fault = http => Task.Delay(Timeout.Infinite, http.RequestAborted);
        bench.Time.Advance(gap);

        var waiting = ShowAsync(issuer.Token(OnCall, "second"));
        await bench.Time.WaitForTimerAsync(TimeSpan.FromSeconds(5));
        (await ShowAsync(issuer.Token(OnCall))).ShouldBe(200);
        bench.Time.Advance(TimeSpan.FromSeconds(5));

        (await waiting).ShouldBe(503);
        (await ShowAsync(issuer.Token(OnCall, "second"))).ShouldBe(503);
        (await ShowAsync(issuer.Token(OnCall))).ShouldBe(200);
        bench.Log.Text.ShouldContain("no response within 5 s");
        (issuer.Fault, issuer.Published) = (null, ["second"]);
        bench.Time.Advance(gap);
        (await ShowAsync(issuer.Token(OnCall, "second"))).ShouldBe(200);
    }

    [Fact]
    public async Task Issuer_ThatReturnsAnErrorDocument_HasNotWithdrawnItsKeys()
    {
        (await ShowAsync(issuer.Token(OnCall))).ShouldBe(200);
        issuer.Fault = http => http.Response.WriteAsync($$"""{"jwks_uri":"{{issuer.Url}}/certs","error":"busy"}""");

        bench.Time.Jump(interval);
        await bench.Time.WaitForTimerAsync(interval);

        bench.Caller.IsUser.ShouldBeTrue();
        bench.Log.Text.ShouldContain("returned no JSON web key set");
    }

    [Theory]
    [InlineData("""{"alg":"none"}""")]
    [InlineData("""{"alg":"HS256","kid":"first"}""")]
    [InlineData("""{"alg":["RS256"],"kid":{}}""")]
    [InlineData("{}")]
    public async Task Token_WithAnUnacceptedAlgorithm_IsRejectedWithoutAFetch(string header)
    {
        (await ShowAsync(issuer.Token(OnCall, header: header))).ShouldBe(401);

        issuer.Fetches.ShouldBe(0);
    }

    private Task<int> ShowAsync(string token) => bench.ShowAsync(token).WaitAsync(Eventually.Patience);

    private void Trust(string settings = "") =>
        bench.Write($$"""{"issuers":[{"issuer":"{{issuer.Url}}","audience":"divvy","roles":{"on-call":["operate"]},{{settings}}}]}""");
}
