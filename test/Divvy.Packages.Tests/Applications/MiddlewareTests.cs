using Divvy.Packages.Tests.Programs;
using Divvy.Packages.Tests.Upgrades;
using Divvy.TestKit;
using Xunit.Abstractions;

namespace Divvy.Packages.Tests.Applications;

/// <summary>An application with logins and the usual middleware behaves on three nodes as it does on one. Callers use HTTPS and
/// HTTP/2; the nodes reach each other over HTTP.</summary>
[Trait("Category", "Slow")]
public sealed class MiddlewareTests(ITestOutputHelper output)
{
    [Fact]
    public async Task ThreeNodes_ThroughARollingRestart_BehaveAsOneProcess()
    {
        await using var stage = new Stage();
        using var authority = new TestAuthority();
        using var client = new ShopClient(authority.Certificate.Subject);
        var (certificate, key, _) = authority.Files(ShopClient.Host);
        var program = await TestProgram.BuildAsync(stage.Folder, "Shop", TestProgram.SourceOf("Shop"), "-p:UsesJwt=true");
        var (alone, nodes) = (new NodeSet(stage, 1), new NodeSet(stage, 3));
        var secure = alone.Urls.Concat(nodes.Urls).ToDictionary(url => url, _ => $"https://{Stage.FreeAddress()}");

        await alone.StartAllAsync(program, _ => SettingsOf(alone.Urls[0]));
        await client.LogInAsync(secure[alone.Urls[0]]);
        var expected = await VisitAsync(client, "first", () => (alone.Urls[0], secure[alone.Urls[0]]));
        alone[0].Terminate();
        expected.Select(response => response[..3]).Distinct().Order().ShouldBe(
            ["200", "204", "302", "307", "400", "401", "403", "404", "429", "500"], Case.Sensitive, string.Join("\n\n", expected));
        expected.ShouldContain(response => response.EndsWith("bob at 127.0.0.9 to https://shop.example*", StringComparison.Ordinal));

        var admins = nodes.All.Select(_ => Stage.FreeAddress()).ToList();
        await nodes.StartAllAsync(program, node => [.. SettingsOf(nodes.Urls[node]), $"--Divvy:Node:Admin={admins[node]}"]);
        await IgnoreLoadAsync(stage, admins[0]);
        await stage.UntilAsync("three owners", async () => await CountOwnersAsync(client, secure[nodes.Urls[0]]) == 3);
        List<(string Cart, int Items)> added = [];
        foreach (var node in nodes.All)
        {
            await CompareAsync($"before-{node}");
            var load = new SteadyLoad<(string, int)>(50, number =>
                AddItemAsync(client, secure[nodes.Urls[(node + 1 + (number % 2)) % 3]], number));
            await using (load)
            {
                nodes[node].Terminate();
                (await nodes[node].WaitForExitAsync(Stage.Patience)).ShouldBe(0, nodes[node].Tail());
                nodes.Start(node, program, SettingsOf(nodes.Urls[node]));
                await stage.UntilAsync("three owners", async () => await CountOwnersAsync(client, secure[nodes.Urls[node]]) == 3);
            }
            output.WriteLine($"node {node}: {load}");
            load.Failures.ShouldBeEmpty(stage.Tails);
            added.AddRange(load.Answers);
        }
        await CompareAsync("last");
        foreach (var cart in added.GroupBy(one => one.Cart, one => one.Items))
            cart.Order().ShouldBe(Enumerable.Range(1, cart.Count()), cart.Key);

        string[] SettingsOf(string url) =>
        [
            $"--urls={url};{secure[url]}", $"--Divvy:Address={url}", $"--AllowedHosts={ShopClient.Host}", $"--Keys={stage.Folder.File("keys")}",
            $"--Kestrel:Certificates:Default:Path={certificate}", $"--Kestrel:Certificates:Default:KeyPath={key}",
        ];

        // Each request goes to the next node, and each visit begins at another one.
        async Task CompareAsync(string cart)
        {
            foreach (var first in nodes.All)
            {
                var turn = first;
                (await VisitAsync(client, $"{cart}-{first}", () => (nodes.Urls[++turn % 3], secure[nodes.Urls[turn % 3]]))).ShouldBe(expected);
            }
        }
    }

    /// <summary>Has shards placed by their number alone, so that the test's own requests neither skew nor move them.</summary>
    private static Task IgnoreLoadAsync(Stage stage, string admin) => stage.UntilAsync("the namespace", async () =>
    {
        using var response = await stage.Http.PatchAsJsonAsync($"http://{admin}/api/v1/namespaces/shop", new { requestWeight = 0, busyWeight = 0 });
        return response.EnsureSuccessStatusCode().IsSuccessStatusCode;
    });

    private static async Task<List<string>> VisitAsync(ShopClient client, string cart, Func<(string Plain, string Secure)> next)
    {
        List<string> responses = [];
        var path = $"/carts/{cart}";
        foreach (var login in client.Logins.Values.Concat(["X-Api-Key: wrong", "Authorization: Bearer wrong", "X-Nobody: 1"]))
        {
            await AskAsync("GET", $"{path}/caller", [login, "Accept-Encoding: gzip", "Origin: https://app.example"]);
            await AskAsync("GET", $"{path}/caller", [login, "X-Forwarded-For: 10.1.2.3", "X-Forwarded-Host: evil.example"]);
            await AskAsync("POST", $"{path}/note", [login, "X-Http-Method-Override: PUT"], "a compressed note");
            foreach (var route in new[] { $"{path}/secret", $"{path}/missing", $"{path}/broken", $"/call/{cart}" })
                await AskAsync("GET", route, [login]);
            foreach (var route in new[] { "calls/shop", "handover/shop/0", "copies", "warm-up" })
            {
                using var own = await client.SendAsync("GET", $"{next().Secure}/_divvy/{route}", [login]);
                ((int)own.StatusCode).ShouldBe(route == "copies" ? 503 : 401, route);
            }
        }
        var ann = client.Logins["key ann"];
        for (var round = 0; round < 5; round++)
            await AskAsync("GET", $"{path}/limited", [ann]);
        await AskAsync("OPTIONS", $"{path}/note", ["Origin: https://app.example", "Access-Control-Request-Method: PUT"]);
        await AskAsync("GET", $"{path}/caller", [ann, "Host: other.example"]);
        responses.Add(await client.DescribeAsync("GET", $"{next().Plain}{path}/caller", [ann, "X-Forwarded-Proto: https"]));
        return [.. responses.Select(response => response.Replace(cart, "CART"))];

        async Task AskAsync(string method, string target, string[] headers, string? body = null) =>
            responses.Add(await client.DescribeAsync(method, next().Secure + target, headers, body));
    }

    private static async Task<(string, int)> AddItemAsync(ShopClient client, string url, int number)
    {
        var cart = $"cart-{number % 29}";
        using var response = await client.SendAsync("POST", $"{url}/carts/{cart}/items", [client.Logins.Values.ElementAt(number % 3)]);
        using var called = await client.SendAsync("GET", $"{url}/call/{cart}", [client.Logins["token bob"]]);
        called.EnsureSuccessStatusCode();
        return (cart, int.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync()));
    }

    /// <summary>Zero while the shards are not spread evenly, because a move starts a cart's rate limit again.</summary>
    private static async Task<int> CountOwnersAsync(ShopClient client, string url)
    {
        Dictionary<string, string> owners = [];
        for (var cart = 0; cart < 200; cart++)
        {
            using var response = await client.SendAsync("GET", $"{url}/carts/{cart}/secret", [client.Logins["key ann"]]);
            var headers = response.EnsureSuccessStatusCode().Headers;
            owners[headers.GetValues("Divvy-Shard").Single()] = headers.GetValues("Divvy-Instance").Single();
        }
        var shares = owners.CountBy(owner => owner.Value).Select(share => share.Value).ToList();
        return shares.Max() - shares.Min() <= 1 ? shares.Count : 0;
    }
}
