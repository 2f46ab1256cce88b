using System.IO.Compression;
using System.Text.Json.Nodes;
using Divvy.Access.Users;
using Divvy.Cli.Doctor;
using Divvy.Cli.Tests.Values;
using Divvy.Client.Hosting;
using Divvy.Commands.Output;
using Divvy.Server.Addresses;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;

namespace Divvy.Cli.Tests.Doctor;

[Trait("Category", "Slow")]
public sealed class SupportBundleTests
{
    private const string Planted = "PLANTED";

    [Fact]
    public async Task Bundle_OfAClusterWithSecretsEverywhere_HasNone()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 4", "a");
        await Eventually.HoldsAsync(() => cluster.RunAsync(["values", "set", $"{Planted}-key", $"\"{Planted}-value\"", "--name", $"{Planted}-name"]));
        await cluster.RunAsync($"values get {Planted}-key --name {Planted}-name");
        await cluster.RunAsync("ns create failing --shards 8");
        await cluster.RunAsync(TestInstance.CreateBuilder<Failing>("failing", "b", cluster.Address, options =>
        {
            (options.Credentials.Token, options.Labels[$"{Planted}-label"]) = ("host", $"{Planted}-text");
            options.Address = new Uri($"http://user:{Planted}-password@127.0.0.1:{FreePort.Probe()}");
        }));
        foreach (var source in new[] { "audit", "instances -n failing -o json", "events -n failing", "shards -n failing -o json" })
            await Eventually.HoldsAsync(async () => (await cluster.RunAsync(source)).ShouldContain(Planted));
        var path = cluster.Folder.File("support.zip");

        await new CapturedConsole().With("DIVVY_TOKEN", "admin").With("OTHER", Planted).RunAsync("doctor", "--server", $"{cluster.Address}", "--bundle", path);

        var files = await ReadAsync(path);
        files.Where(file => file.Value.Contains(Planted, StringComparison.OrdinalIgnoreCase)).ShouldBeEmpty();
        files.Values.ShouldAllBe(text => !text.Contains(StaticToken.HashOf("admin").Substring(7)));
        files["README.txt"].ShouldNotContain("lacks");
        files["doctor.json"].ShouldContain("\"check\": \"clocks\"");
        files["metrics.txt"].ShouldContain("etcd_disk_wal_fsync_duration_seconds");
        files["audit.json"].ShouldContain("\"verb\": \"values set\"");
        files["namespace-default/shards.json"].ShouldContain("\"owner\": \"a\"");
        files["namespace-failing/events.json"].ShouldMatch(@"b (could not|cannot) [\w ]+: \(removed\)");
        if (!OperatingSystem.IsWindows())
            File.GetUnixFileMode(path).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    [Fact]
    public async Task Bundle_WithPasswordsInTheStoresAddressAndATokenOnTheCommandLine_HasNeither()
    {
        await using var store = await DoctorCluster.StartAsync(1, options => options.Namespace = null);
        ServerList.TryParse($"http://root:{Planted}@{store.Options[0].Listen},http://root:{Planted}@127.0.0.1:{FreePort.Probe()}", out var etcd, out _);
        await using var cluster = await DoctorCluster.StartAsync(1, options => (options.Etcd, options.Store) = (etcd, new()));

        await cluster.RunAsync("doctor", "--token", Planted, "--bundle", cluster.File("support.zip"));

        var files = await ReadAsync(cluster.File("support.zip"));
        files.Where(file => file.Value.Contains(Planted, StringComparison.OrdinalIgnoreCase)).ShouldBeEmpty();
        files["server.json"].ShouldContain($"http://{store.Options[0].Listen}");
    }

    [Fact]
    public async Task Bundle_WithoutARoleOrAPlace_SaysSo()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 4");
        var (path, console) = (cluster.Folder.File("support.zip"), new CapturedConsole().With("DIVVY_TOKEN", "view"));

        await console.RunAsync("doctor", "--server", $"{cluster.Address}", "--bundle", path);

        console.Error.ShouldContain("The bundle lacks audit.json: this needs the role operate");
        (await ReadAsync(path))["README.txt"].ShouldContain("The bundle lacks audit.json");
        (await cluster.RunAsync($"doctor --bundle {path}", ExitCode.Conflict)).ShouldContain("is not overwritten");
        (await cluster.RunAsync($"doctor --bundle {path}/below", ExitCode.Failed)).ShouldContain("cannot write");
    }

    [Theory]
    [InlineData("""{"later":"x","count":1,"on":true,"id":null}""", """{"later":"(removed)","count":1,"on":true,"id":null}""")]
    [InlineData("""{"later":{"x":1},"more":["x",{"id":"x"}]}""", """{"later":"(removed)","more":["(removed)","(removed)"]}""")]
    [InlineData("""[{"address":"https://u:p@w@host:1/x?token=y#z"}]""", """[{"address":"https://host:1"}]""")]
    public void Redaction_OfFieldsThatItDoesNotKnow_KeepsNoText(string response, string expected) =>
        Redaction.Apply(JsonNode.Parse(response))!.ToJsonString().ShouldBe(expected);

    private static async Task<Dictionary<string, string>> ReadAsync(string path)
    {
        await using var zip = await ZipFile.OpenReadAsync(path);
        var files = new Dictionary<string, string>();
        foreach (var entry in zip.Entries)
        {
            using var reader = new StreamReader(await entry.OpenAsync());
            files.Add(entry.FullName, await reader.ReadToEndAsync());
        }
        return files;
    }

    private sealed class Failing : IShardHandler
    {
        public ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken) =>
            throw new InvalidOperationException($"cannot connect with Password={Planted}");
    }
}
