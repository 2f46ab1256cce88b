using System.Net;
using System.Text;
using System.Text.Json;
using Divvy.Client.AspNetCore;
using Divvy.Commands.Output;
using Divvy.Gateway;
using Divvy.Node;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Divvy.Cli.Tests.Values;

/// <summary><c>get</c>, <c>set</c>, <c>delete</c> and <c>list</c> against real servers and owners.</summary>
[Trait("Category", "Slow")]
public sealed class ValuesCommandTests
{
    [Fact]
    public async Task Repair_AtTheOwner_IsSeenByTheApplicationAndKept()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 4", "a", "b");
        using var application = new HttpClient { BaseAddress = new(cluster.Instances[0].Urls.Single()) };
        await cluster.RunAsync("values set ann 41");

        (await (await application.PostAsync("ann", null)).Content.ReadAsStringAsync()).ShouldBe("42");
        (await cluster.RunAsync("values get ann")).ShouldBe("42");
        await cluster.RunAsync(["values", "set", "ann", "{ \"a b\": [1, 2] }", "--name", "cart", "--expires-in", "1h"]);
        (await cluster.RunAsync("values get ann --name cart")).ShouldMatch("""^{"a b":\[1,2]}\nIt expires at 2\d{3}-""");
        await cluster.RunAsync("values set bob \u00ff --raw");
        (await cluster.RunAsync("values list ann")).ShouldMatch("""^KEY +NAME +BYTES +EXPIRES +VALUE\nann +- +2 +- +42\nann +cart +13 +\S+Z +{"a b":\[1,2]}$""");
        (await cluster.RunAsync("values")).ShouldMatch("bob +- +2 +- +base64:w78=");
        JsonDocument.Parse(await cluster.RunAsync("values -o json")).RootElement.GetArrayLength().ShouldBe(3);
        (await cluster.RunAsync("values list --limit 2")).Split('\n').ShouldSatisfyAllConditions(
            lines => lines.Length.ShouldBe(4), lines => lines[3].ShouldContain("raise --limit"));
        await cluster.RunAsync("values delete ann");
        (await application.GetStringAsync("ann")).ShouldBe("0");
        (await cluster.RunAsync("values delete ann", ExitCode.NotFound)).ShouldContain("key 'ann' has no unnamed value");
        (await cluster.RunAsync("values get ann --name x", ExitCode.NotFound)).ShouldContain("no value named 'x'");
        (await cluster.RunAsync("values list nobody")).ShouldEndWith("'nobody' has no values.");

        const string Typed = "../a&b=c #<b>\e[2J\n\u202e";
        await cluster.RunAsync(["values", "set", Typed, "\"\u202e\"", "--name", Typed]);
        foreach (var line in new[] { "values list", "values list -o json", "values export -", "audit" })
            (await cluster.RunAsync(line)).ShouldSatisfyAllConditions(text => text.ShouldContain("../a&b=c #<b>"), text => text.ShouldNotMatch("[\e\u202e]"));
        (await cluster.RunAsync(["values", "get", Typed, "--name", Typed])).ShouldBe("\"\\u202e\"");
    }

    [Fact]
    public async Task Files_OfSetAndGet_KeepBytesOrBecomeCompactUtf8()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 1");
        // A large body, for a port that rejects the server's first attempt.
        await cluster.AddInstanceAsync("a", protocols: HttpProtocols.Http2);
        var (input, output, bytes) = (cluster.Folder.File("in"), cluster.Folder.File("out"), new byte[256 << 10]);
        new Random(1).NextBytes(bytes);
        await File.WriteAllBytesAsync(input, bytes);

        (await cluster.RunAsync(["values", "set", "k", "--file", input], ExitCode.Usage)).ShouldContain("cannot read");
        await cluster.RunAsync(["values", "set", "k", "--file", input, "--raw"]);
        await cluster.RunAsync(["values", "get", "k", "--file", output]);
        (await File.ReadAllBytesAsync(output)).ShouldBe(bytes);
        await cluster.RunAsync(["values", "get", "k", "--file", output], ExitCode.Conflict);
        await File.WriteAllBytesAsync(input, [.. bytes, 0]);
        (await cluster.RunAsync(["values", "set", "k", "--file", input, "--raw"], ExitCode.Failed)).ShouldContain("MaxValueBytes");
        await File.WriteAllTextAsync(input, "{\r\n\t\"é \\\\\": \"\\\" x\"\r\n}\r\n", Encoding.Unicode);
        await cluster.RunAsync(["values", "set", "k", "--file", input]);
        (await cluster.RunAsync("values get k -o json")).ShouldBe("""{"key":"k","value":{"é \\":"\" x"}}""");
    }

    [Fact]
    public async Task Commands_AsEachRole_AreCheckedAndAuditedWithoutValues()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 2", "a");
        await cluster.RunAsync("values set ann \"secret-1\" --name pin");
        await cluster.ImportAsync(Enumerable.Range(0, 2_500).Select(number => $$"""{"key":"k{{number}}","value":"secret-2"}"""));

        foreach (var read in new[] { "get ann --name pin", "list ann", "export -" })
        {
            (await cluster.RunAsync($"values {read} --token view", ExitCode.Denied)).ShouldContain("needs the role operate:default");
            (await cluster.RunAsync($"values {read} --token operate")).ShouldContain("secret-1");
        }
        foreach (var write in new[] { "set ann 1", "delete ann", "import -" })
        {
            (await cluster.RunAsync($"values {write} --token operate", ExitCode.Denied, """{"key":"k","value":1}"""))
                .ShouldContain("needs the role admin:default");
        }
        await cluster.RunAsync("values delete nobody", ExitCode.NotFound);

        var audit = "";
        await Eventually.HoldsAsync(async () => (audit = await cluster.RunAsync("audit")).ShouldContain("values delete"));
        audit.Split('\n').Where(line => line.Contains("values")).Select(line => string.Join(' ', line.Split(' ', StringSplitOptions.RemoveEmptyEntries).Where((_, at) => at == 2 || at > 5)))
            .ShouldBe(
            [
                "admin delete failed key=nobody", "operate export done -", "operate list done key=ann limit=100",
                "operate get done key=ann name=pin", "admin import done -", "admin check done -", "admin set done key=ann name=pin",
            ], ignoreOrder: true);
        cluster.Log.Details.ShouldContain(line => line.Contains("values set key=ann"));
        cluster.Log.Details.ShouldNotContain(line => line.Contains("secret") || line.Contains("bytes\""));
    }

    [Fact]
    public async Task Set_OfAKeyThatAGatewayHasCached_InvalidatesTheResponse()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 1", "a");
        var builder = TestApplication.CreateBuilder();
        builder.Services.AddShardGateway(
            ValueCluster.Space,
            options => (options.Cache, options.CacheTtl) = (CacheMode.On, TimeSpan.FromMinutes(1)),
            router => (router.Servers, router.Credentials.Token) = ([cluster.Address], "view"));
        var gateway = await cluster.RunAsync(builder, app => app.MapShardGateway("/{key}", ShardKey.Route("key")));
        using var client = new HttpClient { BaseAddress = new(gateway.Urls.Single()) };
        await cluster.RunAsync("values set ann 1");
        await Eventually.HoldsAsync(async () => (await client.GetAsync("ann")).Headers.ToString().ShouldMatch("Cache-Status: .*hit"));

        await cluster.RunAsync("values set ann 2");

        (await client.GetStringAsync("ann")).ShouldBe("2");
    }

    [Fact]
    public async Task Set_WhoseResponseIsLost_IsNotRetried()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 1", "a");
        await cluster.RunAsync("values set ann 1");
        var attempts = 0;
        cluster.Intercept = async (http, next) =>
        {
            var isFirst = Interlocked.Increment(ref attempts) == 1;
            http.Response.Body = isFirst ? Stream.Null : http.Response.Body;
            await next(http);
            if (isFirst)
                http.Abort();
        };

        (await cluster.RunAsync("values set ann 2", ExitCode.Unreachable)).ShouldContain("might have been applied");

        attempts.ShouldBe(1);
        (await cluster.RunAsync("values get ann")).ShouldBe("2");
    }

    [Fact]
    public async Task Commands_WithoutAnOwnerThatServesValues_NameTheCause()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 1");
        (await cluster.RunAsync("values get k", ExitCode.Unreachable)).ShouldContain("no instance of default is running");
        (await cluster.RunAsync("values export - -n nothing", ExitCode.NotFound)).ShouldContain("nothing");
        await cluster.RunAsync("ns create named --layout listed");
        (await cluster.RunAsync("values -n named", ExitCode.Conflict)).ShouldContain("lists its shards by name");

        await cluster.AddInstanceAsync("plain", hasStore: false);
        (await cluster.RunAsync("values set k 1", ExitCode.Failed)).ShouldMatch("instance plain.*404.*no ShardStore.*older version");
        // An older instance passes the request to the application, which might have a fallback page.
        cluster.Intercept = (http, _) => http.Response.WriteAsync("<html>");
        var path = cluster.Folder.File("out.jsonl");
        (await cluster.RunAsync(["values", "export", path], ExitCode.Failed)).ShouldMatch("instance plain.*200.*older version");
        Directory.GetFiles(cluster.Folder.Path, "out*").ShouldBeEmpty();

        using var api = new HttpClient { BaseAddress = new(cluster.Address, "api/v1/namespaces/default/values/") };
        api.DefaultRequestHeaders.Authorization = new("Bearer", "admin");
        foreach (var query in new[] { "value", $"value?key={new string('k', 1025)}", "export?from=zz", "?limit=0", "?limit=x" })
            (await api.GetAsync(query)).StatusCode.ShouldBe(HttpStatusCode.BadRequest, query);
        var one = """{"key":"k","bytes":""}""";
        string[] batches = ["null", """{"key":"k"}""", """{"key":null,"bytes":""}""", """{"key":"k","bytes":"","expiresMs":-1}""", string.Join(',', Enumerable.Repeat(one, 1001))];
        foreach (var batch in batches)
            (await api.PostAsJsonAsync("import", JsonDocument.Parse($$"""{"values":[{{batch}}]}"""))).StatusCode.ShouldBe(HttpStatusCode.BadRequest, batch);
    }

    [Fact]
    public async Task Commands_AtTheAdminPortOfANode_ReachItsValues()
    {
        await using var cluster = new LocalCluster("game");
        var (builder, admin) = (TestApplication.CreateBuilder(), $"127.0.0.1:{FreePort.Probe()}");
        var folder = cluster.Own(new TempDirectory());
        builder.AddShardNode("game", node => (node.Address, node.Admin, node.DataDirectory, node.Shards) =
            ($"127.0.0.1:{FreePort.Probe()}", admin, folder.Path, 2));
        var node = cluster.Own(builder.Build());
        await node.StartAsync();
        var console = new CapturedConsole { Input = """{"key":"ann","value":7}""" }.With("DIVVY_SERVER", admin);

        (await console.RunAsync("values", "import", "-", "-n", "game")).ShouldBe(ExitCode.Ok, console.Error);
        (await console.RunAsync("values", "get", "ann", "-n", "game")).ShouldBe(ExitCode.Ok, console.Error);

        console.Output.TrimEnd().ShouldEndWith("\n7");
        await node.StopAsync();
    }
}
