using System.Reflection.PortableExecutable;
using Divvy.Packages.Tests.Pages;
using Divvy.TestKit;
using Divvy.TestKit.Kinesis;

namespace Divvy.Packages.Tests;

/// <summary>What people do first: install, and run the main job of it, outside of any checkout.</summary>
[Trait("Category", "Slow")]
[Collection(nameof(PackageFeed))]
public sealed class InstallTests(PackageFeed feed, EmulatorFixture emulators) : IClassFixture<EmulatorFixture>
{
    private static readonly TimeSpan built = TimeSpan.FromMinutes(4);

    [Fact]
    public async Task ReadmeProgram_InANewWebProjectWithOnePackage_DepositsOnce()
    {
        var web = $"http://127.0.0.1:{FreePort.Probe()}";
        await feed.RunAsync("dotnet", "new", "web", "-o", feed.Place("Readme"));
        await feed.RunAsync("dotnet", "add", feed.Place("Readme"), "package", "Divvy.Sdk");
        await File.WriteAllTextAsync(feed.Place("Readme/Program.cs"), Page.Blocks("README.md", "csharp").Single());
        await using var application = Run("Readme", new() { ["Divvy__Node__Port"] = $"{FreePort.Probe()}" }, "--urls", web);
        await application.WaitForLineAsync(line => line.Contains("Application started"), "the start", built);

        using var client = new HttpClient();
        client.DefaultRequestHeaders.Add("Idempotency-Key", "1");
        using var first = await client.PostAsync($"{web}/accounts/ann/deposit?amount=100", null);
        using var retry = await client.PostAsync($"{web}/accounts/ann/deposit?amount=100", null);

        (await retry.Content.ReadAsStringAsync()).ShouldBe("100", application.Tail());
        var precompiled = Directory.GetFiles(feed.Place("Readme/bin"), "Divvy.Client.dll", SearchOption.AllDirectories)
            .Single(path => path.Contains("linux-x64"));
        using var image = new PEReader(File.OpenRead(precompiled));
        image.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size.ShouldBePositive();
    }

    [Theory]
    [InlineData("_Über Shop.Api", "ber-shop-api")]
    [InlineData("商店", "service")]
    public async Task EntitiesTemplate_WithAnyName_HasAValidNamespace(string name, string space)
    {
        await feed.RunAsync("dotnet", "new", "divvy", "-o", feed.Place(name));

        (await File.ReadAllTextAsync(feed.Place($"{name}/Program.cs"))).ShouldContain($"AddShardNode(\"{space}\")");
        File.Exists(feed.Place($"{name}/{space}.shapes.json")).ShouldBeTrue();
    }

    [Fact]
    public async Task ServiceTemplate_Run_AnswersAShardedRequest()
    {
        var (web, listen, http) = (FreePort.Probe(), FreePort.Probe(), FreePort.Probe());
        await feed.RunAsync("dotnet", "new", "divvy-service", "-o", feed.Place("Games"));
        await using var application = Run("Games", new()
        {
            ["Divvy__Servers"] = $"127.0.0.1:{listen}",
            ["Divvy__Server__Namespace"] = "counters",
            ["Divvy__Server__Listen"] = $"127.0.0.1:{listen}",
            ["Divvy__Server__Http"] = $"127.0.0.1:{http}",
        }, "--urls", $"http://127.0.0.1:{web}");
        await application.WaitForLineAsync(line => line.Contains("has session"), "a session", built);

        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{web}") };
        for (var count = 1; count <= 2; count++)
        {
            using var answer = await client.PostAsync("/counters/apples", null);
            (await answer.Content.ReadAsStringAsync()).ShouldBe($"{count}", application.Tail());
        }
        await CheckConsoleAsync($"127.0.0.1:{http}", "counters");
        File.ReadAllText(feed.Place("Games/obj/project.assets.json")).ShouldNotMatch("FluentUI|App.Internal.Assets");
    }

    [Fact]
    public Task DefaultTemplate_Test_Passes() => TestTemplateAsync("divvy", "Tested-Entities");

    /// <summary>Other tests build and run these templates' applications.</summary>
    [Theory]
    [InlineData("divvy-entities", "TestedAlias")]
    [InlineData("divvy-node", "TestedNode")]
    [InlineData("divvy-service", "TestedService")]
    [InlineData("divvy-streams", "TestedWorker")]
    [Trait("Category", "Long")]
    public Task Template_Test_Passes(string template, string name) => TestTemplateAsync(template, name);

    [EmulatorFact]
    public async Task StreamsTemplate_Run_ReadsRecords()
    {
        var divvy = PackageFeed.Repository("src/Divvy.Cli/bin/Release/net11.0/divvy");
        string[] stream = ["--stream", "orders", "--endpoint", $"{emulators.Kinesis}"];
        await feed.RunAsync(divvy, ["stream", "create", "--shards", "1", .. stream]);
        await feed.RunAsync(divvy, ["stream", "produce", "--count", "3", .. stream]);
        await feed.RunAsync("dotnet", "new", "divvy-streams", "-o", feed.Place("Billing"));
        await using var worker = Run("Billing", new()
        {
            ["AWS_ACCESS_KEY_ID"] = "emulator",
            ["AWS_SECRET_ACCESS_KEY"] = "emulator",
            ["Divvy__Consumer__Kinesis__Endpoint"] = $"{emulators.Kinesis}",
            ["Divvy__Consumer__Table__Endpoint"] = $"{emulators.DynamoDb}",
        });
        await worker.WaitForLineAsync(line => line.Contains("Billing.RecordPrinter"), "a record", built);
    }

    [Fact]
    public async Task Tool_Up_ServesOutsideOfACheckout()
    {
        var (listen, http) = ($"127.0.0.1:{FreePort.Probe()}", $"127.0.0.1:{FreePort.Probe()}");
        var tools = feed.Place("tools");
        await feed.RunAsync("dotnet", "tool", "install", "divvy", "--tool-path", tools);
        var notices = Directory.GetFiles(tools, "THIRD-PARTY-NOTICES.txt", SearchOption.AllDirectories).Single(path => Directory.GetParent(path)!.Name == "licenses");
        var libraries = Directory.GetParent(notices)!.Parent!.GetFiles("*.dll").Where(file => !file.Name.StartsWith("divvy", StringComparison.OrdinalIgnoreCase));
        File.ReadLines(notices).Skip(1).Count().ShouldBe(libraries.Count());
        Directory.CreateDirectory(feed.Place("elsewhere"));
        await using var up = ChildProcess.Start(
            Path.Combine(tools, "divvy"), ["up", "--listen", listen, "--http", http], feed.Environment,
            feed.Place("elsewhere"));
        await up.WaitForLineAsync(line => line.Contains("  divvy shards list"), "what to do next");
        await up.WaitForLineAsync(line => line.Contains("activated shard"), "the first shards");
        var shards = await feed.RunAsync(
            Path.Combine(tools, "divvy"), "shards", "list", "--server", http, "--namespace", "default");
        shards.ShouldContain("instance-1", Case.Sensitive, up.Tail());
        await CheckConsoleAsync(http, "default");
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task ProjectReference_FromAClone_Builds()
    {
        var clone = feed.Place("clone");
        await feed.RunAsync("git", "clone", "--quiet", "--no-hardlinks", PackageFeed.Repository("."), clone);
        await feed.RunAsync("dotnet", "new", "web", "-o", feed.Place("Carts"));
        await feed.RunAsync(
            "dotnet", "add", feed.Place("Carts"), "reference", Path.Combine(clone, "src", "Divvy.Client"));
        await File.WriteAllTextAsync(
            Path.Combine(feed.Place("Carts"), "Program.cs"),
            """
            using Divvy.Client.AspNetCore;
            using Divvy.Client.Hosting;

            var builder = WebApplication.CreateBuilder(args);
            builder.Services.AddShardHost<Carts>("carts", options => options.Servers.Add(new Uri("http://127.0.0.1:1")));
            var app = builder.Build();
            app.MapGet("/carts/{cart}", (Shard shard) => shard.Key).RequireShard("cart");
            Console.WriteLine("built");

            public sealed class Carts : IShardHandler;
            """);
        (await feed.RunAsync("dotnet", "run", "--project", feed.Place("Carts"))).ShouldContain("built");
    }

    private static async Task CheckConsoleAsync(string address, string space)
    {
        using var client = new HttpClient { BaseAddress = new Uri($"http://{address}") };
        (await client.GetStringAsync("/")).ShouldContain($">{space}</option>");
        (await client.GetStringAsync("/console/assets/blazor.js")).ShouldContain("Blazor");
    }

    private async Task TestTemplateAsync(string template, string name)
    {
        await feed.RunAsync("dotnet", "new", template, "-o", feed.Place(name));
        var shapes = Directory.GetFiles(feed.Place(name), "*.shapes.json").ToDictionary(path => path, File.ReadAllText);

        (await feed.RunAsync("dotnet", "test", feed.Place($"{name}/Tests"))).ShouldMatch($@"Passed: +{(shapes.Count > 0 ? 3 : 1)}\b");
        shapes.ShouldAllBe(file => File.ReadAllText(file.Key) == file.Value);
    }

    private ChildProcess Run(string application, Dictionary<string, string?> settings, params string[] arguments)
    {
        foreach (var (name, value) in feed.Environment)
            settings[name] = value;
        return ChildProcess.Start(
            "dotnet", ["run", "--no-launch-profile", "--project", feed.Place(application), "--", .. arguments], settings, feed.Place(application));
    }
}
