using System.IO.Compression;
using System.Text.Json.Nodes;
using Divvy.TestKit;

namespace Divvy.Packages.Tests.Upgrades;

/// <summary>A program written against 8242bbb compiles unchanged, and finds all that it stored with that release.</summary>
[Trait("Category", "Slow")]
[Collection(nameof(ClubProgram))]
public sealed class LedgerTests(LedgerProgram program) : IClassFixture<LedgerProgram>
{
    [Fact]
    public async Task DataDirectories_OfTheRelease_OpenWhole()
    {
        await using var stage = new Stage();
        // The ports that the directories were written with.
        var nodes = new NodeSet(stage, 3) { Ports = [7400, 7401, 7402] };
        var data = Directory.CreateDirectory(stage.Folder.File("data")).FullName;
        await ChildProcess.RunAsync("tar", ["xzf", Released("nodes.tgz"), "-C", data, "--strip-components=2"]);

        await nodes.StartAllAsync(program.Current);
        await HoldsAllAsync(stage, nodes);
    }

    [Fact]
    public async Task Backup_OfTheRelease_IsRestoredWhole()
    {
        await using var stage = new Stage();
        var (nodes, backup) = (new NodeSet(stage, 1), stage.Folder.File("backup.db"));
        await using (var unzipped = new GZipStream(File.OpenRead(Released("backup.db.gz")), CompressionMode.Decompress))
        await using (var file = File.Create(backup))
            await unzipped.CopyToAsync(file);
        await ChildProcess.RunAsync(
            Stage.Divvy,
            ["store", "restore", backup, "--name", "one", "--peers", $"one=http://127.0.0.1:{nodes.Ports[0]}", "--data-dir", nodes.Directory(0)]);

        await nodes.StartAllAsync(program.Current, _ => ["--Divvy:Node:Name=one"]);
        await HoldsAllAsync(stage, nodes);
    }

    private static string Released(string name) => PackageFeed.Repository($"test/Divvy.Packages.Tests/Upgrades/8242bbb/{name}");

    private static async Task HoldsAllAsync(Stage stage, NodeSet nodes)
    {
        foreach (var (number, line) in File.ReadLines(Released("values.jsonl")).Index())
        {
            var (expected, found) = (JsonNode.Parse(line)!, "");
            var url = $"{nodes.Urls[number % nodes.Urls.Length]}/accounts/?id={Uri.EscapeDataString($"{expected["id"]}")}";
            await stage.UntilAsync(url, async () => (found = await stage.Http.GetStringAsync(url)) != "");
            JsonNode.DeepEquals(JsonNode.Parse(found), expected).ShouldBeTrue($"{found} is not {line}");
        }

        using var deposit = await stage.Http.PostAsync($"{nodes.Urls[0]}/deposit?id=acct-1&amount=5", null);
        (await deposit.Content.ReadAsStringAsync()).ShouldBe("1006");
    }
}
