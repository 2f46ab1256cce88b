using System.Net;
using System.Text.Json;
using Divvy.Cli.Gateways;
using Divvy.Commands.Output;
using Divvy.TestKit;

namespace Divvy.Cli.Tests.Gateways;

public sealed class GatewayCommandTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task HotKey_AtARealGateway_IsNamedCooledAndLeftAloneWhenToldSo()
    {
        var (server, address) = await DivvyProcess.StartServerAsync("--shards", "4");
        await using var process = server;
        await using var instance = DivvyProcess.Start(
            "client", "--server", address, "--clients", "1", "--duration", "0s", "--http", $"{FreePort.Probe()}");
        var view = $"127.0.0.1:{FreePort.Probe()}";
        var callers = $"127.0.0.1:{FreePort.Probe()}";
        await using var gateway = DivvyProcess.Start(
            "gateway", "--server", address, "--key", "/echo/{key}", "--listen", callers, "--http", view, "--cache-ttl", "1h");
        await gateway.WaitForLineAsync(line => line.Contains("gateway of default"), "the gateway is there");
        using var http = new HttpClient { BaseAddress = new Uri($"http://{callers}") };

        var json = default(JsonElement);
        for (var asked = 0; asked < 5_000 && !(json.ValueKind == JsonValueKind.Object && json.GetProperty("hotKeys").GetArrayLength() > 0); asked++)
        {
            (await http.GetStringAsync("/echo/celebrity")).ShouldContain("celebrity");
            if (asked % 50 == 49)
                json = await HotAsync(view);
        }

        var key = json.GetProperty("hotKeys")[0];
        key.GetProperty("key").GetString().ShouldBe("celebrity");
        key.GetProperty("mitigation").GetString().ShouldBe("cache");
        key.GetProperty("reason").GetString()!.ShouldContain("%");
        (await HotAsync(view, "--leave", "celebrity")).GetProperty("hotKeys")[0].GetProperty("mitigation").GetString().ShouldBe("none");
        (await HotAsync(view, "--cool", "celebrity")).GetProperty("hotKeys")[0].GetProperty("mitigation").GetString().ShouldBe("cache");
        (await HotAsync(view, "--cache", "OFF")).GetProperty("cache").GetProperty("mode").GetString().ShouldBe("off");
        var table = new CapturedConsole();
        (await table.RunAsync("hot", "--gateway", view)).ShouldBe(ExitCode.Ok, table.Error);
        table.Output.ShouldContain("celebrity");

        gateway.Terminate();
        (await gateway.WaitForExitAsync()).ShouldBe(0, gateway.Tail());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Flags_SetLimitsAndWarnIfTheyHaveNoEffect()
    {
        using var authority = new TestAuthority();
        var port = FreePort.Probe();
        await using var gateway = DivvyProcess.Start(
            new Dictionary<string, string?> { ["Divvy__Gateway__CacheEntries"] = "5" },
            "gateway", "--server", $"127.0.0.1:{FreePort.Probe()}", "--key", "/{key}", "--listen", $"{port}", "--http", $"{FreePort.Probe()}",
            "--cache", "off", "--cache-ttl", "5s", "--strict-roles", "--cacert", authority.Files("any").Authority,
            "--max-header-bytes", "2000", "--max-header-count", "5", "--max-requests", "1", "--deadline", "100ms");
        await gateway.WaitForLineAsync(line => line.Contains("gateway of default"), "the gateway is there");
        foreach (var unused in new[] { "CacheTtl (--cache-ttl)", "CacheEntries (--cache-entries)", "--strict-roles", "--cacert" })
            await Eventually.Until(() => gateway.Lines.Any(line => line.Contains($"{unused} has no effect")), $"a warning of {unused}");
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };

        (await http.GetAsync($"/{new string('k', 3_000)}")).StatusCode.ShouldBe(HttpStatusCode.RequestUriTooLong);
        (await (await http.GetAsync("/k")).Content.ReadAsStringAsync()).ShouldContain("Deadline (--deadline)");
        for (var i = 0; i < 5; i++)
            http.DefaultRequestHeaders.Add($"X-{i}", "1");
        (await http.GetAsync("/k")).StatusCode.ShouldBe(HttpStatusCode.RequestHeaderFieldsTooLarge);
    }

    [Theory]
    [InlineData("/players/{player}", "/players/{player}/")]
    [InlineData("/players/{player}/games/", "/players/{player}/games/")]
    [InlineData("header:X-Tenant", "/")]
    [InlineData("QUERY: tenant", "/")]
    public void Key_AsTyped_IsAPlace(string text, string pattern)
    {
        KeyPlace.TryParse(text, out var place, out _).ShouldBeTrue();
        place.Pattern.ShouldBe(pattern + KeyPlace.Rest);
    }

    [Theory]
    [InlineData("players")]
    [InlineData("/players")]
    [InlineData("/{a}/{b}")]
    [InlineData("/{**all}")]
    [InlineData("/players/{player")]
    [InlineData("header:")]
    [InlineData("")]
    public async Task Key_NoPlace_IsRefusedWithExamples(string text)
    {
        var console = new CapturedConsole();
        (await console.RunAsync("gateway", "--key", text)).ShouldBe(ExitCode.Usage);
        console.Error.ShouldContain("/players/{player}");
    }

    [Fact]
    public async Task Hot_NoGateway_SaysHowToStartOne()
    {
        var console = new CapturedConsole();
        (await console.RunAsync("hot", "--gateway", $"127.0.0.1:{FreePort.Probe()}")).ShouldBe(ExitCode.Unreachable);
        console.Error.ShouldContain("divvy gateway");
    }

    private static async Task<JsonElement> HotAsync(string view, params string[] more)
    {
        var console = new CapturedConsole();
        (await console.RunAsync(["hot", "--gateway", view, "-o", "json", .. more])).ShouldBe(ExitCode.Ok, console.Error);
        return JsonDocument.Parse(console.Output).RootElement;
    }
}
