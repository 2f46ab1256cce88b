using System.Text.Json;
using Divvy.Access.Audit;
using Divvy.Access.Roles;
using Divvy.Client.Etcd;
using Divvy.Client.Hosting;
using Divvy.Client.Routing;
using Divvy.Client.Storage;
using Divvy.Rpc.Client;
using Divvy.Server.Addresses;
using Divvy.TestKit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Server.Tests.Access;

public sealed class GuardedServerTests
{
    [Fact]
    public async Task Audit_ShowsWhoDidWhat_ToTheOperatorsOfItsNamespace()
    {
        await using var server = await GuardedServer.StartAsync(options => options.Namespace = "game");
        (await server.AskAsync("admin", "POST", "/api/v1/namespaces", """{"name":"other"}""")).Status.ShouldBe(201);
        await server.AskAsync("admin:game", "PATCH", "/api/v1/namespaces/game", """{"standbys":1}""");
        await server.AskAsync("operate:game", "POST", "/api/v1/namespaces/game/shards/x%1B/unpin", "");
        await server.AskAsync("view:game", "DELETE", "/api/v1/namespaces/game");

        var (_, body) = await server.AskAsync("operate:game", "GET", "/api/v1/audit");

        JsonSerializer.Deserialize<AuditEntry[]>(body, JsonSerializerOptions.Web)!.Select(one => $"{one.User} {one.Verb} {one.Detail} {one.Outcome}")
            .ShouldBe(["operate:game unpin x\e failed", """admin:game ns change {"standbys":1} done"""]);
        server.Log.Text.ShouldContain("Audit: view:game at 127.0.0.1: DELETE /api/v1/namespaces/game: denied");
        (await server.AskAsync("view:game", "GET", "/api/v1/namespaces")).Body.ShouldNotContain("other");
    }

    [Fact]
    public async Task AuditStore_MoreThanItKeeps_DropsTheOldest()
    {
        await using var server = await GuardedServer.StartAsync();
        await using var etcd = new EtcdClient(new()
        {
            Endpoints = [server.Url],
            Timeout = Eventually.Patience,
            Http = { Credentials = new() { Token = GuardedServer.TokenOf("admin") } },
        });
        var audit = new AuditStore(etcd, "/a/") { Kept = 260 };
        for (var number = 1; number <= 301; number++)
            await audit.AddAsync(new(default, "", "", "s", null, "", $"{number}", ""), default);
        await etcd.PutAsync("/a/by-hand", "{}"u8.ToArray());

        var kept = await audit.ReadAsync(new Caller("", () => Grant.ParseAll("admin")), null, 1000, default);

        kept.Select(entry => int.Parse(entry.Detail)).ShouldBe(Enumerable.Range(42, 260).Reverse());
    }

    [Fact]
    public async Task StoreAuth_Enabled_TakesOverForEtcdsApiAlone()
    {
        await using var server = await GuardedServer.StartAsync();
        const string Root = """{"name":"root","password":"p"}""";
        await server.AskAsync("admin", "POST", "/v3/auth/user/add", Root);
        await server.AskAsync("admin", "POST", "/v3/auth/user/grant", """{"user":"root","role":"root"}""");
        (await server.AskAsync("admin", "POST", "/v3/auth/enable")).Status.ShouldBe(200);

        (await server.AskAsync(null, "POST", "/v3/auth/authenticate", Root)).Status.ShouldBe(200);
        (await server.AskAsync(null, "POST", "/v3/kv/put", """{"key":"YQ=="}""")).Body.ShouldContain("user name is empty");
        (await server.AskAsync(null, "GET", "/api/v1/namespaces")).Status.ShouldBe(401);
    }

    /// <summary>A browser under another host name has no roles on loopback, like a caller from another machine.</summary>
    [Fact]
    public async Task EtcdsApi_WithoutUsers_IsOpenToStrangersAtListenAlone()
    {
        await using var server = await GuardedServer.StartAsync(options => options.Access = new());
        byte[] body = [0, 0, 0, 0, 3, 10, 1, (byte)'a'];

        (await IsAnsweredAsync(server.Options.Listen, isStranger: true)).ShouldBeTrue();
        (await IsAnsweredAsync(server.Options.Http, isStranger: false)).ShouldBeTrue();
        (await IsAnsweredAsync(server.Options.Http, isStranger: true)).ShouldBeFalse();

        async Task<bool> IsAnsweredAsync(ListenAddress port, bool isStranger)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{port}/etcdserverpb.KV/Range")
            {
                Content = new ByteArrayContent(body) { Headers = { ContentType = new("application/grpc") } },
                Headers = { Host = isStranger ? "elsewhere.example" : null, AcceptLanguage = { new("en") } },
                Version = new(2, 0),
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            };
            using var answer = await server.Http.SendAsync(request);
            return answer.IsSuccessStatusCode && (await answer.Content.ReadAsByteArrayAsync()).Length > 0;
        }
    }

    [Fact]
    public async Task EtcdWatch_WhoseTokenIsWithdrawn_Ends()
    {
        await using var server = await GuardedServer.StartAsync();
        var request = server.Request("admin", "POST", "/v3/watch", """{"create_request":{"key":"YQ=="}}""");
        using var response = await server.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var events = new StreamReader(await response.Content.ReadAsStreamAsync());
        (await events.ReadLineAsync()).ShouldNotBeNull().ShouldContain("created");

        server.SetUsers("view");

        await Should.ThrowAsync<IOException>(events.ReadToEndAsync().WaitAsync(Eventually.Patience));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Host_WhoseTokenIsWithdrawn_LosesItsSessionUntilItsFileHasAnother()
    {
        await using var server = await GuardedServer.StartAsync(options => options.Namespace = "game");
        var file = server.Folder.File("token");
        await File.WriteAllTextAsync(file, GuardedServer.TokenOf("host:game") + "\r\n", System.Text.Encoding.Unicode);
        using var viewer = Application(server, $"Token={GuardedServer.TokenOf("view:game")}");
        (await Should.ThrowAsync<ShardHostException>(viewer.Services.GetRequiredService<ShardHost>().StartAsync()))
            .Message.ShouldContain("was rejected in namespace game: this needs the role host:game");
        using var application = Application(server, $"TokenFile={file}");
        await application.StartAsync();
        var host = application.Services.GetRequiredService<ShardHost>();
        await Eventually.Until(() => Task.FromResult(host.HasSession), "it has a session");
        var renewal = $"/api/v1/sessions/{host.Session}/renewals";
        (await server.AskAsync("host:game", "POST", renewal)).Status.ShouldBe(200);
        (await server.AskAsync("admin:other", "POST", renewal)).Status.ShouldBe(404);

        server.SetUsers("host");
        await Eventually.Until(() => Task.FromResult(!host.HasSession), "it has lost its session");
        await File.WriteAllTextAsync(file, GuardedServer.TokenOf("host"));

        await Eventually.Until(() => Task.FromResult(host.HasSession), "it has a session again");
    }

    [Theory]
    [InlineData(true, "host:game")]
    [InlineData(false, "admin")]
    [Trait("Category", "Slow")]
    public async Task Certificates_NameUsersAndFollowTheirFiles(bool hasUsers, string role)
    {
        using TestAuthority first = new(), second = new();
        var (own, client) = (first.Files("server"), first.Files("host-game"));
        await using var server = await GuardedServer.StartAsync(options =>
        {
            (options.Namespace, options.Access) = ("game", hasUsers ? options.Access : new());
            options.Tls = options.HttpTls = new() { CertificatePath = own.Certificate, KeyPath = own.Key, AuthorityPath = own.Authority };
        });
        using var application = Application(server, $"CertificatePath={client.Certificate}", $"KeyPath={client.Key}", $"AuthorityPath={client.Authority}");
        await application.StartAsync();
        await application.Services.GetRequiredService<ShardRouter>().WaitForTableAsync().WaitAsync(Eventually.Patience);
        using HttpClient renewed = Client(client), former = Client(first.Files("view")), ofServers = Client(first.Files("admin", forClients: false));
        (await MeAsync(renewed)).ShouldContain($"[\"{role}\"]");
        (await MeAsync(ofServers)).ShouldBeEmpty();

        Replace(own, second.Files("server"));
        Replace(client, second.Files("host-game"));

        await Eventually.Until(async () => await MeAsync(former) == "" && await MeAsync(renewed) != "", "both have new certificates");

        async Task<string> MeAsync(HttpClient http)
        {
            var asked = http.GetStringAsync($"https://{server.Options.Http}/api/v1/me");
            return await Record.ExceptionAsync(() => asked) is null ? await asked : "";
        }
    }

    [Theory]
    [InlineData(null, "other machines are rejected at 0.0.0.0:2379")]
    [InlineData("host", "Anyone who can reach this server has the roles host")]
    public void Describe_BeyondLoopback_SaysWhatIsOpen(string? anonymous, string expected)
    {
        using var log = new CollectedLog();
        var settings = new ShardServerOptions { Listen = new ListenAddress(System.Net.IPAddress.Any, 2379) };

        new ServerAccess(ServerAccess.Load(new() { Anonymous = anonymous }, log), settings, store: null).Describe(log);

        log.Text.ShouldContain(expected);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Start_ItsEtcdIsAway_IsNotReadyBeforeItIsBack()
    {
        using var log = new CollectedLog();
        var port = ListenAddress.Loopback(FreePort.Probe());
        var starting = ShardServer.StartAsync(
            new() { Listen = ListenAddress.Loopback(0), HasHttp = false, Etcd = new([new($"http://{port}")]) }, log, default);
        await Eventually.Until(() => Task.FromResult(log.Text.Contains("The store cannot be read")), "it has tried");
        log.Text.ShouldNotContain(ShardServer.ReadyPhrase);

        await using var etcd = await ShardServer.StartAsync(new() { Listen = port, HasHttp = false }, NullLoggerFactory.Instance, default);

        await using var server = await starting.WaitAsync(Eventually.Patience);
    }

    private static HttpClient Client((string Certificate, string Key, string Authority) files) => new(new CredentialHandler(
        new() { CertificatePath = files.Certificate, KeyPath = files.Key, AuthorityPath = files.Authority },
        () => new() { PooledConnectionLifetime = TimeSpan.Zero, UseProxy = false }));

    private static void Replace((string, string, string) files, (string, string, string) by)
    {
        File.Move(by.Item1, files.Item1, overwrite: true);
        File.Move(by.Item2, files.Item2, overwrite: true);
        File.Move(by.Item3, files.Item3, overwrite: true);
    }

    private static IHost Application(GuardedServer server, params string[] credentials)
    {
        var builder = Host.CreateApplicationBuilder([$"Divvy:Servers={server.Url}", "Divvy:TakesRequests=false", .. credentials.Select(one => $"Divvy:Credentials:{one}")]);
        builder.Services.AddSingleton<ILoggerFactory>(server.Log).AddShardStore("game").AddShardRouter("game");
        return builder.Build();
    }
}
