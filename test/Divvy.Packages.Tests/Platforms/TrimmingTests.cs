using System.Text.RegularExpressions;
using Divvy.Entities.Generator;
using Divvy.Packages.Tests.Programs;
using Divvy.TestKit;

namespace Divvy.Packages.Tests.Platforms;

[Trait("Category", "Slow")]
public sealed class TrimmingTests
{
    /// <summary>The short form is the trim analyzer, which every build runs over the trimmable libraries.</summary>
    [Fact]
    [Trait("Category", "Long")]
    public async Task Node_PublishedTrimmed_HasNoWarningsAndStoresCallsAndRunsEntities()
    {
        await using var stage = new Stage();
        var (published, url, admin) = (stage.Folder.File("published"), $"http://{Stage.FreeAddress()}", Stage.FreeAddress());
        await TestProgram.BuildAsync(
            stage.Folder, "Trimmed", TestProgram.SourceOf("Trimmed"), "-t:Publish", "-p:PublishTrimmed=true",
            "-p:TreatWarningsAsErrors=true", "-p:_IsPublishing=true", $"-p:PublishDir={published}/",
            TestProgram.Portable, $"-p:Generator={typeof(EntityGenerator).Assembly.Location}");

        var node = stage.Start(
            $"{published}/Trimmed",
            ["--urls", url, $"--Divvy:Node:Port={FreePort.Probe()}", $"--Divvy:Node:Admin={admin}", "--Divvy:Node:SessionTtl=20s"]);

        await stage.UntilAsync("the node", async () => node.HasExited || await stage.Http.GetStringAsync($"{url}/ready/ann") == "0");
        node.HasExited.ShouldBeFalse(node.Tail(60));
        (await stage.Http.GetStringAsync($"{url}/add")).ShouldBe("1 True");
        (await stage.Http.GetStringAsync($"{url}/add")).ShouldBe("2 True");
        (await stage.Http.GetStringAsync($"{url}/relay")).ShouldContain("Item = Trimmed 1 True");
        (await stage.Http.GetStringAsync($"{url}/items/b")).ShouldBe("1");
        (await stage.Http.GetStringAsync($"{url}/unknown/ann")).ShouldContain("[JsonSerializable(typeof(Version))]");
        (await stage.Http.GetStringAsync($"http://{admin}/api/v1/namespaces")).ShouldContain("carts");
        (await (await stage.Http.GetAsync($"http://{admin}/console/")).Content.ReadAsStringAsync()).ShouldContain("trimmed");
    }

    [Fact]
    public async Task Endpoints_WhoseResultIsUnknownToTheDelegateGenerator_AreNamed()
    {
        using var folder = new TempDirectory();
        var source = TestProgram.SourceOf("Endpoints");
        var marked = File.ReadLines(PackageFeed.Repository(source)).Index().Where(line => line.Item.EndsWith("// Unknown"));

        await using var build = TestProgram.StartBuild(
            folder, "Endpoints", source, [.. TestProgram.WithEntities, "-p:EnableRequestDelegateGenerator=true"]);

        (await build.WaitForExitAsync(Stage.Patience)).ShouldBe(1);
        var warnings = Regex.Matches(string.Join('\n', build.Lines), @"\((\d+),\d+\): warning DIVVY013");
        var warned = warnings.Select(warning => int.Parse(warning.Groups[1].Value)).Distinct().Order();
        warned.ShouldBe(marked.Select(line => line.Index + 1), build.Tail(40));
    }
}
