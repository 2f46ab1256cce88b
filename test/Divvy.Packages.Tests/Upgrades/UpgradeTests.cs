using Divvy.Client.Etcd;
using Divvy.Client.Http;
using Divvy.Client.Routing;
using Divvy.Client.Servers;
using Divvy.TestKit;
using Xunit.Abstractions;

namespace Divvy.Packages.Tests.Upgrades;

/// <summary>Servers and instances of the released version work with today's, are replaced by them under load, and take
/// their places again.</summary>
[Trait("Category", "Slow")]
public sealed class UpgradeTests(ITestOutputHelper output)
{
    private static readonly TimeSpan longest = TimeSpan.FromMinutes(10);

    [ReleasedFact]
    [Trait("Category", "Long")]
    public async Task UpgradeAndRollback_UnderLoad_FailAndLoseNothing()
    {
        await using var stage = new Stage();
        var released = await BuildReleasedAsync(stage.Folder.File("released"), ReleasedFactAttribute.Commit, "src/Divvy.Cli", "samples/Counter");
        var fleet = new Fleet(stage);
        await fleet.StartAllAsync(released);
        await using var store = new EtcdClient(new() { Endpoints = EtcdEndpoints.Parse(fleet.Store), Timeout = Stage.Patience });
        var routing = new ShardRouterOptions { Namespace = "counters", Servers = [.. EtcdEndpoints.Parse(fleet.Addresses)] };
        await using var servers = ServerChannels.Connect([.. routing.Servers]);
        await using var router = new ShardRouter(routing, servers);
        router.Start();
        using var client = new HttpClient(
            new ShardRoutingHandler(router, new() { Deadline = TimeSpan.FromMinutes(1) }) { InnerHandler = new SocketsHttpHandler() });

        var reads = stage.Start(
            Stage.DivvyOf(released), ["load", "--server", fleet.Addresses, "--rps", "50", "--duration", "20m", "--timeout", "1m"]);
        var increments = new SteadyLoad<Count>(500, number => IncrementAsync(client, $"key-{number % 200}"));
        var puts = new SteadyLoad<string>(20, number => PutAsync(store, $"/written/{number}"));
        await using (puts)
        await using (increments)
            await UpAndBackAsync(stage, fleet, released);
        reads.Terminate();
        await reads.WaitForExitAsync();

        output.WriteLine($"increments: {increments}\nputs: {puts}\n{reads.Tail()}");
        increments.Failures.Count.ShouldBe(0, stage.Tails);
        foreach (var counter in increments.Answers.GroupBy(answer => answer.Counter, answer => answer.Value))
        {
            var last = await IncrementAsync(client, counter.Key);
            counter.Order().Append(last.Value).ShouldBe(Enumerable.Range(1, counter.Count() + 1), counter.Key);
        }

        // As with etcd, a put that is under way at a member that stops may end without an answer.
        puts.Answers.Count.ShouldBeGreaterThan(puts.Failures.Count);
        puts.Answers.Except((await store.GetAsync(EtcdRange.Prefix("/written/"))).Items.Select(item => item.Key)).ShouldBeEmpty();
        reads.Lines.ShouldContain(line => line.Contains(" ok, 0 failed"), reads.Tail());
        (await ChildProcess.RunAsync(Stage.Divvy, ["journal", "check", .. fleet.Journals])).ShouldContain("0 overlaps");
    }

    private static async Task UpAndBackAsync(Stage stage, Fleet fleet, string released)
    {
        // One instance goes first and comes back last, so that each kind meets both versions of the other.
        var early = Fleet.Echoes[0];
        var procedure = new Procedure(stage, fleet, released, [.. Fleet.Counters, Fleet.Echoes[1]]);
        await fleet.ReplaceAsync(Fleet.Today, early);
        await fleet.UntilServingAsync(early);
        await procedure.UpgradeAsync();
        fleet.Checkouts.ShouldAllBe(checkout => checkout == Fleet.Today);

        // The release is to find a namespace that today's version wrote, and on one member its snapshot.
        await ChildProcess.RunAsync(Stage.Divvy, ["ns", "change", "counters", "--activation-timeout", "1m", "--server", fleet.Server]);
        await ChildProcess.RunAsync(Stage.Divvy, ["store", "defrag", "--endpoints", fleet.Store.Split(',')[0]]);
        await procedure.RollBackAsync();
        await fleet.ReplaceAsync(released, early);
        await fleet.UntilServingAsync(early);
        fleet.Checkouts.ShouldAllBe(checkout => checkout == released);
    }

    private static async Task<Count> IncrementAsync(HttpClient client, string key)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://shards/counters/{key}").SetShardKey(key);
        using var answer = await client.SendAsync(request);
        return answer.IsSuccessStatusCode
            ? (await answer.Content.ReadFromJsonAsync<Count>())!
            : throw new HttpRequestException($"{answer.StatusCode}: {await answer.Content.ReadAsStringAsync()}");
    }

    private static async Task<string> PutAsync(EtcdClient store, string key)
    {
        await store.PutAsync(key, new byte[1]);
        return key;
    }

    /// <summary>From the history, beside this checkout.</summary>
    internal static async Task<string> BuildReleasedAsync(string folder, string commit, params string[] projects)
    {
        await ChildProcess.RunAsync(PackageFeed.Repository("eng/extract-release.sh"), [commit, folder]);
        foreach (var project in projects)
        {
            await using var build = ChildProcess.Start(
                "dotnet", ["build", Path.Combine(folder, project), "-c", "Release", "--nologo", "-p:RunAnalyzers=false"]);
            (await build.WaitForExitAsync(longest)).ShouldBe(0, build.Tail(40));
        }
        return folder;
    }

    private sealed record Count(string Counter, int Value);
}
