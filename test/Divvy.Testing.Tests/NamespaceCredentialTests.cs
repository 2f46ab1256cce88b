using System.Net;
using Divvy.Client.Hosting;
using Divvy.Client.Peers;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Testing.Tests;

[Trait("Category", "Slow")]
public sealed class NamespaceCredentialTests
{
    [Fact]
    public async Task Credential_OfOneNamespace_CountsInNoOther()
    {
        await using var cluster = await TestCluster.StartAsync<Program>(1);
        var (instance, client) = (cluster.Instances[0], cluster.CreateClient());

        // 426: past the credential check, to a route that wants an upgrade.
        (await GetAsync("/_divvy/calls/stock", "stock", null)).ShouldBe(HttpStatusCode.UpgradeRequired);
        (await GetAsync("/_divvy/calls/stock", "carts", null)).ShouldBe(HttpStatusCode.Unauthorized);
        (await GetAsync("/_divvy/calls/stock", "carts", "carts")).ShouldBe(HttpStatusCode.Unauthorized);
        (await GetAsync("/_divvy/handover/other/0", "carts", "carts")).ShouldBe(HttpStatusCode.Unauthorized);
        // A forwarded request reports its caller, which only an instance of the endpoint's namespace may do.
        (await GetAsync("/stock/nails", "stock", "stock", forwarded: true)).ShouldBe(HttpStatusCode.OK);
        foreach (var named in new[] { "carts", "stock", "other", null })
            (await GetAsync("/stock/nails", "carts", named, forwarded: true)).ShouldBe(HttpStatusCode.MisdirectedRequest, named);

        async Task<HttpStatusCode> GetAsync(string path, string credentialOf, string? named, bool forwarded = false)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, path);
            instance.Services.GetRequiredKeyedService<ShardHost>(credentialOf).Verifier.Credential
                .AddTo(request, forwarded ? PeerPurpose.Forward : PeerPurpose.Connect);
            if (named is not null)
                request.Headers.Add("Divvy-Namespace", named);
            if (forwarded)
                request.Headers.Add("Divvy-Origin", "instance http 127.0.0.9 1 shop.example .");
            return (await client.SendAsync(request)).StatusCode;
        }
    }
}
