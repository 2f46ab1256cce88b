using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Divvy.Access.Users;
using Divvy.TestKit.Http;
using Microsoft.AspNetCore.Http;

namespace Divvy.Server.Tests.Access;

/// <summary>Tokens are written here by RFC 7515, not by the library that reads them.</summary>
public sealed class WebTokenTests : IDisposable
{
    private const string Issuer = "urn:issuer";

    private readonly DoorBench bench = new(new UsersFile());
    private readonly ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public WebTokenTests()
    {
        bench.Write(KeySet(), "keys.json");
        Trust(Issuer, "keys.json");
    }

    public void Dispose()
    {
        bench.Dispose();
        key.Dispose();
    }

    [Theory]
    [InlineData("groups", "on-call", 200, "Audit: ann")]
    [InlineData("groups", "admin", 403, "ann has none")]
    [InlineData("iss", "urn:another", 401, "known user or issuer")]
    [InlineData("aud", "another", 401, "another audience")]
    [InlineData("exp", 1, 401, "has expired")]
    [InlineData("exp", null, 401, "has no expiry")]
    [InlineData("nbf", 32_000_000_000, 401, "not valid yet")]
    [InlineData("sub", null, 401, "no claim sub")]
    [InlineData("sub", "a\nb\u202e", 200, @"Audit: a\u000ab\u202e at")]
    public async Task Token_WithAClaim_IsJudgedByIt(string claim, object? value, int status, string logged)
    {
        (await bench.ShowAsync(Token(claim, value))).ShouldBe(status);

        bench.Log.Text.ShouldContain(logged);
    }

    [Fact]
    public async Task Token_Expires_WhileItsCallerIsIn()
    {
        (await bench.ShowAsync(Token())).ShouldBe(200);

        bench.Time.Advance(TimeSpan.FromMinutes(11));

        bench.Caller.IsUser.ShouldBeFalse();
    }

    [Fact]
    public async Task Keys_Replaced_OnlyTheNewOnesCount()
    {
        var former = Token();
        (await bench.ShowAsync(former)).ShouldBe(200);
        var ofFormer = bench.Caller;
        bench.Write(KeySet() + " ", "keys.json");
        ofFormer.IsUser.ShouldBeTrue("its key is still listed");

        key.GenerateKey(ECCurve.NamedCurves.nistP256);
        bench.Write(KeySet(), "keys.json");

        (await bench.ShowAsync(Token())).ShouldBe(200);
        (await bench.ShowAsync(former)).ShouldBe(401);
        ofFormer.IsUser.ShouldBeFalse("another key has taken the id of its token's");
    }

    [Fact]
    public async Task Issuer_WhoseKeysComeAfterTheUsersFile_IsTakenWhenTheyAreThere()
    {
        (await bench.ShowAsync(Token())).ShouldBe(200);
        Trust("urn:later", "later.json");
        (await bench.ShowAsync(Token("iss", "urn:later"))).ShouldBe(401);
        bench.Time.Advance(TimeSpan.FromSeconds(1));
        (await bench.ShowAsync(Token())).ShouldBe(200);

        bench.Write(KeySet(), "later.json");

        (await bench.ShowAsync(Token("iss", "urn:later"))).ShouldBe(200);
        (await bench.ShowAsync(Token())).ShouldBe(401);
        bench.Log.Lines.Count(line => line.Contains("keeping the previous users")).ShouldBe(1);
    }

    [Fact]
    public async Task Token_UnsignedOrDamaged_IsRefused()
    {
        var (token, dice) = (Token(), new Random(20));
        (await bench.ShowAsync($"{Part(new { alg = "none" })}.{token.Split('.')[1]}.")).ShouldBe(401);

        for (var round = 0; round < 300; round++)
        {
            var at = dice.Next(token.Length - 4);
            var damaged = token[..at] + dice.GetString("Aa0._-=\"é", dice.Next(3)) + token[(at + dice.Next(3))..];
            (await bench.ShowAsync(damaged)).ShouldBe(damaged == token ? 200 : 401, damaged);
        }
    }

    [Theory]
    [InlineData(true, 200)]
    [InlineData(false, 503)]
    public async Task Issuer_WithoutAFile_IsAskedForItsKeys(bool works, int status)
    {
        await using var issuer = await FakeServer.StartAsync(http => http.Request.Path == "/keys"
            ? http.Response.WriteAsync(works ? KeySet() : "<html>")
            : http.Response.WriteAsJsonAsync(new { issuer = $"http://{http.Request.Host}/", jwks_uri = $"http://{http.Request.Host}/keys" }));
        Trust($"{issuer.Address}", null);

        (await bench.ShowAsync(Token("iss", $"{issuer.Address}"))).ShouldBe(status);

        issuer.Requests.First().ShouldBe("GET /.well-known/openid-configuration");
    }

    private static string Part(object content) => Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(content));

    private void Trust(string issuer, string? keys) => bench.Write(new UsersFile
    {
        Issuers = [new() { Issuer = issuer, Audience = "divvy", Keys = keys, Roles = new Dictionary<string, string[]> { ["on-call"] = ["operate"] } }],
    }.ToJson());

    private string KeySet()
    {
        var point = key.ExportParameters(false).Q;
        return $$"""{"keys":[{"kty":"EC","crv":"P-256","kid":"1","x":"{{Base64Url.EncodeToString(point.X)}}","y":"{{Base64Url.EncodeToString(point.Y)}}"}]}""";
    }

    private string Token(string claim = "jti", object? value = null)
    {
        var claims = new Dictionary<string, object?>
        {
            ["iss"] = Issuer,
            ["aud"] = "divvy",
            ["sub"] = "ann",
            ["groups"] = new[] { "staff", "on-call" },
            ["exp"] = bench.Time.GetUtcNow().AddMinutes(10).ToUnixTimeSeconds(),
            [claim] = value,
        };
        var signed = $"{Part(new { alg = "ES256", kid = "1" })}.{Part(claims.Where(one => one.Value is not null).ToDictionary())}";
        return $"{signed}.{Base64Url.EncodeToString(key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256))}";
    }
}
