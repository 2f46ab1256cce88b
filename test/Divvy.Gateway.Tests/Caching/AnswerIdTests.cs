using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Divvy.Gateway.Caching;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Gateway.Tests.Caching;

[Trait("Category", "Slow")]
public sealed class AnswerIdTests
{
    private static readonly SharingRule Public = new(isPublic: true, []);

    [Fact]
    public void PublicResponse_AnythingThatSelectsItDiffers_HasAnotherIdentity()
    {
        using var alice = Certificate();
        using var bob = Certificate();
        AnswerId[] ids =
        [
            Of(_ => { }),
            Of(_ => { }, key: "other"),
            Of(context => context.Request.Scheme = "https"),
            Of(context => context.Request.Headers.Host = "b"),
            Of(context => context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = "/%61"),
            Of(context => context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = "/a?"),
            Of(context => context.Connection.ClientCertificate = alice),
            Of(context => context.Connection.ClientCertificate = bob),
            Of(context => context.Request.Headers.Cookie = "a=1"),
            Of(context => context.Request.Headers["X-Forwarded-Host"] = "b"),
            Of(context => context.Request.Headers.Origin = "b"),
            Of(context => context.Request.Headers.AcceptEncoding = "br"),
        ];
        ids.ShouldAllBe(id => ids.Count(id.Equals) == 1);
        Of(context => context.Request.Headers["X-Api-Key"] = "alice").ShouldBe(ids[0]);
    }

    [Fact]
    public void Response_VariesByTheForwardedAddress_DependsOnTheCaller()
    {
        var rule = new SharingRule(isPublic: true, ["x-forwarded-for"]);
        Of(context => context.Connection.RemoteIpAddress = IPAddress.Loopback, rule: rule)
            .ShouldNotBe(Of(context => context.Connection.RemoteIpAddress = IPAddress.IPv6Loopback, rule: rule));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Identities_WithTheSameHash_AreDistinct(bool differInKey)
    {
        var seen = new Dictionary<int, AnswerId>();
        // Among 32-bit hashes the first collision comes after about 80,000.
        for (var i = 0; ; i++)
        {
            var id = Of(
                context => context.Request.Headers["X-Api-Key"] = differInKey ? "a" : $"{i}",
                differInKey ? $"{i}" : "k", SharingRule.Default);
            if (seen.TryAdd(id.GetHashCode(), id))
                continue;
            id.Equals(seen[id.GetHashCode()]).ShouldBeFalse();
            return;
        }
    }

    private static AnswerId Of(Action<HttpContext> change, string key = "k", SharingRule? rule = null)
    {
        var context = new DefaultHttpContext { Request = { Scheme = "http", Host = new HostString("a") } };
        context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = "/a";
        change(context);
        return AnswerId.Of(context, ResourceId.Of(context, key), rule ?? Public);
    }

    private static X509Certificate2 Certificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRequest("CN=same", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(1));
    }
}
