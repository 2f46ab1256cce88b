using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Divvy.Consensus.Auth;
using Divvy.Rpc;
using Divvy.Rpc.Client;
using Divvy.Store.Auth;
using Divvy.Store.Services;
using Divvy.Store.Tests.Conformance;
using Divvy.TestKit;
using Divvy.TestKit.Etcd;

namespace Divvy.Store.Tests.Auth;

public sealed class SignedTokensTests : IDisposable
{
    private const string OldRevision = "etcdserver: revision of auth store is old";

    private static readonly RSA rsa = RSA.Create(2048);
    private static readonly byte[] secret = RandomNumberGenerator.GetBytes(64);
    private static readonly DateTimeOffset now = DateTimeOffset.FromUnixTimeSeconds(1000);

    private readonly TempDirectory folder = new();

    public SignedTokensTests()
    {
        using var authority = new TestAuthority();
        using var certificate = authority.Issue("tokens");
        File.Copy(authority.WriteKey("ec.key", certificate), folder.File("ec"));
        File.WriteAllText(folder.File("ec.crt"), certificate.ExportCertificatePem());
        File.WriteAllText(folder.File("other.crt"), authority.Certificate.ExportCertificatePem());
        File.WriteAllText(folder.File("rsa"), rsa.ExportRSAPrivateKeyPem());
        File.WriteAllText(folder.File("rsa.pub"), rsa.ExportSubjectPublicKeyInfoPem());
        File.WriteAllBytes(folder.File("secret"), secret);
        File.WriteAllText(folder.File("short"), "word");
    }

    public void Dispose() => folder.Dispose();

    [EtcdFact]
    public async Task Tokens_OfEtcdAndOfTheStore_AreTakenByBothUntilUsersChange()
    {
        await using var etcd = await EtcdProcess.StartNewAsync(
            new() { Arguments = [$"--auth-token=jwt,sign-method=RS256,priv-key={folder.File("rsa")}"] });
        await using var channel = new HttpChannel(new Uri(etcd.Endpoint));
        await using var host = await StoreHost.StartAsync(new() { SignedTokens = Load("RS256", "rsa", null) });
        AuthApi[] both = [new(channel), new(host.Channel)];
        await Task.WhenAll(both.Select(server => server.EnableAsync()));
        var tokens = await Task.WhenAll(both.Select(server => server.LoginAsync("root", "root-password")));

        foreach (var root in new[] { both[0].WithToken(tokens[1]), both[1].WithToken(tokens[0]) })
        {
            await root.Api.PutAsync("a", "");
            await root.AddRoleAsync("one");
            await root.AddRoleAsync("two");
            await root.Api.PutAsync("a", "").ShouldBeRefusedAsync(RpcStatusCode.InvalidArgument, OldRevision);
            await root.Api.GetAsync("a").ShouldBeRefusedAsync(RpcStatusCode.InvalidArgument, OldRevision);
        }
    }

    [Theory]
    [InlineData("RS512", "rsa", "rsa.pub")]
    [InlineData("PS256", "rsa", null)]
    [InlineData("ES256", "ec", "ec.crt")]
    [InlineData("HS384", "secret", null)]
    public async Task Token_HoweverOftenUsed_EndsAtItsTime(string method, string key, string? shown)
    {
        await using var store = new ClockedStore(new() { SignedTokens = Load(method, key, shown) });
        var root = await new AuthApi(store.Client.Channel).EnableAsync();

        store.Pass(299);
        await root.Api.PutAsync("a", "");
        store.Pass(2);

        await root.Api.PutAsync("a", "").ShouldBeRefusedAsync(RpcStatusCode.Unauthenticated, AuthApi.InvalidToken);
    }

    [Fact]
    public async Task Member_WithThePublicKeyAlone_ChecksTokensAndMakesNone()
    {
        await using var store = new ClockedStore(new() { SignedTokens = Load("ES256", null, "ec.crt") });
        var anyone = new AuthApi(store.Client.Channel);

        await anyone.EnableAsync()
            .ShouldBeRefusedAsync(RpcStatusCode.Unknown, "auth: token signing attempted with verify-only key");
        await anyone.WithToken(Load("ES256", "ec", null).Issue(new Caller("root", 3), store.Time.GetUtcNow())!)
            .Api.PutAsync("a", "");
    }

    [Fact]
    public async Task Token_NewerThanTheMember_WaitsForIt_AndOlder_IsProposedOnce()
    {
        var member = new LoneMember();
        var callers = new CallerResolver(member, member.Tokens, false) { Signed = Load("HS256", "secret", null) };
        member.Change(new UserAddCommand("root", null), new UserGrantRoleCommand("root", "root"), new AuthEnableCommand());
        member.HoldBack(new UserAddCommand("u", null));
        var call = new CallContext(null, ("token", callers.Sign(new Caller("u", member.AuthRevision + 1))!));

        await callers.ProposeAsync(new Consensus.Mvcc.CompactCommand(1), call);
        member.Change(new RoleAddCommand("r"));

        await callers.ProposeAsync(new Consensus.Mvcc.CompactCommand(1), call).AsTask()
            .ShouldBeRefusedAsync(RpcStatusCode.InvalidArgument, OldRevision);
        member.Proposals.ShouldBe(2);
    }

    [Theory]
    [InlineData("HS256", """{"username":"u","revision":3,"exp":1000}""", true)]
    [InlineData("HS512", """{"username":"u","revision":3,"exp":1000}""", false)]
    [InlineData("none", """{"username":"u","revision":3,"exp":1000}""", false)]
    [InlineData("HS256", """{"username":"","revision":3,"exp":1000}""", false)]
    [InlineData("HS256", """{"username":null,"revision":3,"exp":1000}""", false)]
    [InlineData("HS256", """{"username":"u","revision":"x","exp":1000}""", false)]
    [InlineData("HS256", """{"username":"u","revision":3}""", false)]
    [InlineData("HS256", """{"username":"u","revision":3,"exp":2000,"nbf":1001}""", false)]
    [InlineData("HS256", "[]", false)]
    public async Task Read_TokenMadeElsewhere_NeedsTheMethodAndAllClaims(string method, string claims, bool isGood)
    {
        var text = $"{Encode($$"""{"alg":"{{method}}"}""")}.{Encode(claims)}";
        var signature = method == "none"
            ? []
            : CryptographicOperations.HmacData(new($"SHA{method[2..]}"), secret, Encoding.ASCII.GetBytes(text));

        var caller = await Load("HS256", "secret", null).ReadAsync($"{text}.{Base64Url.EncodeToString(signature)}", now);

        caller.ShouldBe(isGood ? new Caller("u", 3) : null);

        static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));
    }

    [Fact]
    public async Task Read_TokenCutOrChangedAnywhere_IsNobodys()
    {
        var tokens = Load("HS384", "secret", null);
        var good = tokens.Issue(new Caller("u", 3), now)!;

        for (var at = 0; at < good.Length; at++)
        {
            (await tokens.ReadAsync(good[..at], now)).ShouldBeNull();
            (await tokens.ReadAsync($"{good[..at]}{(good[at] == 'A' ? 'B' : 'A')}{good[(at + 1)..]}", now)).ShouldBeNull();
        }
    }

    [Theory]
    [InlineData("none", "rsa", null, "the methods are")]
    [InlineData("RS256", null, null, "no key is named")]
    [InlineData("RS256", "gone", null, "gone")]
    [InlineData("RS256", "rsa.pub", null, "holds no private key")]
    [InlineData("RS256", "ec", null, "holds no RSA key")]
    [InlineData("ES256", null, "short", "holds no ECDsa key")]
    [InlineData("ES384", "ec", null, "P-384")]
    [InlineData("ES256", "ec", "other.crt", "is not the public key of")]
    [InlineData("HS256", "short", null, "at least 32 bytes")]
    public void Load_KeysThatCannotWork_SaysWhy(string method, string? key, string? shown, string why) =>
        Should.Throw<ArgumentException>(() => Load(method, key, shown)).Message.ShouldContain(why);

    private SignedTokens Load(string method, string? key, string? shown) => SignedTokens.Load(
        method, key is null ? null : folder.File(key), shown is null ? null : folder.File(shown), TimeSpan.FromMinutes(5));
}
