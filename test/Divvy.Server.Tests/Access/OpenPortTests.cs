using Divvy.Access.Roles;
using Divvy.Client.Etcd;
using Divvy.Coordination;
using Divvy.Coordination.Safety;
using Divvy.Server.Addresses;
using Divvy.TestKit;

namespace Divvy.Server.Tests.Access;

/// <summary>Addresses beyond loopback are only described here; nothing listens on them.</summary>
public sealed class OpenPortTests
{
    [Theory]
    [InlineData("", null)]
    [InlineData("listen", "etcd's API at 0.0.0.0:2379")]
    [InlineData("listen tls", "etcd's API")]
    [InlineData("listen users", null)]
    [InlineData("listen client-ca admin", null)]
    [InlineData("listen etcd-auth", null)]
    [InlineData("listen external", null)]
    [InlineData("http", null)]
    [InlineData("http monitor", null)]
    [InlineData("http view strict", null)]
    [InlineData("http view", "gives view to everybody")]
    [InlineData("http call strict", "gives call to everybody")]
    [InlineData("admin", null)]
    [InlineData("http users admin", "gives admin to everybody at [::]:8080")]
    [InlineData("http://192.0.2.1:2380", "Raft's port at 192.0.2.1:2380")]
    [InlineData("http://member.example:2380", "Raft's port")]
    [InlineData("https://192.0.2.1:2380", null)]
    [InlineData("http://localhost:2380", null)]
    [InlineData("node", "join and read all data at 192.0.2.1:7400")]
    [InlineData("failpoints", "failpoints at 0.0.0.0:1234")]
    public void Find_WithSettings_NamesWhatIsOpen(string settings, string? expected)
    {
        var has = settings.Split(' ').ToHashSet();
        var options = new ShardServerOptions
        {
            Listen = Address(has.Contains("listen") ? "0.0.0.0:2379" : "2379"),
            Http = Address(has.Contains("http") ? "[::]:8080" : "8080"),
            Access = { UsersFile = has.Contains("users") ? "users.json" : null, StrictRoles = has.Contains("strict") },
            Tls = has.Overlaps(["tls", "client-ca"]) ? new() { CertificatePath = "c", KeyPath = "k", AuthorityPath = has.Contains("client-ca") ? "a" : null } : null,
            Etcd = has.Contains("external") && ServerList.TryParse("localhost:1", out var etcd, out _) ? etcd : null,
            OpenNodePort = has.Contains("node") ? "192.0.2.1:7400" : null,
            Store =
            {
                Failpoints = Address(has.Contains("failpoints") ? "0.0.0.0:1234" : "1234"),
                PeerUrls = settings.Contains("://") && PeerUrl.TryParse(settings, out var url, out _) ? [url] : null,
            },
        };

        var found = OpenPorts.Find(options, Grant.ParseAll(has.Intersect(["admin", "monitor", "call", "view"])), () => has.Contains("etcd-auth")).ToList();

        if (expected is null)
            found.ShouldBeEmpty();
        else
            found.ShouldHaveSingleItem().ShouldContain(expected);
    }

    [Fact]
    public async Task Warning_OfTheServerThatIsAsked_IsInTheVerdictWithoutANamespace()
    {
        var options = new ShardServerOptions { Id = "a", Listen = ListenAddress.Loopback(FreePort.Probe()), HasHttp = false, OpenNodePort = "192.0.2.1:7400" };
        await using var server = await ShardServer.StartAsync(options, new CollectedLog(), default);
        using var http = new HttpClient();

        (await http.GetStringAsync($"{options.ClientUrl}/api/v1/safety")).ShouldContain("the server a lets everybody join");
        (await http.GetStringAsync($"{options.ClientUrl}/api/v1/doctor")).ShouldContain("It lets everybody join and read all data at 192.0.2.1:7400.");
    }

    [Fact]
    public async Task Warning_OfAnotherServer_IsInTheVerdictUntilThatServerStops()
    {
        await using var server = await GuardedServer.StartAsync(options => (options.Access, options.Namespace) = (new(), "game"));
        await using var store = new EtcdClient(new() { Endpoints = [server.Url], Timeout = Eventually.Patience });
        await using var other = new CoordinationServer(new() { ServerId = "other", Warnings = () => ["is open"] }, store);
        await other.StartAsync();
        DeployVerdict verdict = null!;

        await Eventually.Until(async () => await WarnsAsync() && verdict.Answer == "yes", "the verdict is yes, with a warning");
        verdict.Reasons[0].ShouldBe(new DeployReason("warning", "the server other is open"));
        await other.StopAsync();

        await Eventually.Until(async () => !await WarnsAsync(), "the warning is gone");

        async Task<bool> WarnsAsync()
        {
            verdict = (await server.Http.GetFromJsonAsync<DeployVerdict>(new Uri(server.Url, "/api/v1/safety")))!;
            return verdict.Reasons.Any(reason => reason.Answer == "warning");
        }
    }

    [Fact]
    public async Task Verdict_ForAUserWhoSeesNoNamespace_IsNo()
    {
        await using var server = await GuardedServer.StartAsync(options => options.Namespace = "game");

        await Eventually.Until(async () => (await AskAsync()).Sentence.Contains("you may see none of"), "the namespace exists");

        (await AskAsync()).Answer.ShouldBe(DeployVerdict.No);

        async Task<DeployVerdict> AskAsync()
        {
            using var response = await server.Http.SendAsync(server.Request("admin:other", "GET", "/api/v1/safety"));
            return (await response.Content.ReadFromJsonAsync<DeployVerdict>())!;
        }
    }

    private static ListenAddress Address(string text) => ListenAddress.TryParse(text, out var address, out var error) ? address : throw new FormatException(error);
}
