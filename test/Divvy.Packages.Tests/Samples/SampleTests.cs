using System.Net;
using Divvy.TestKit;
using Divvy.TestKit.Databases;
using Divvy.TestKit.Kinesis;

namespace Divvy.Packages.Tests.Samples;

/// <summary>Each sample keeps what samples/README.md promises of it.</summary>
[Trait("Category", "Slow")]
public sealed class SampleTests(Postgres postgres, EmulatorFixture emulators)
    : IClassFixture<Postgres>, IClassFixture<EmulatorFixture>, IAsyncLifetime
{
    private readonly Stage stage = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await stage.DisposeAsync();

    [Fact]
    public async Task GameSessions_OwnerKilled_TimersFireAtTheNext()
    {
        var server = stage.StartServer("game");
        var (first, url) = await StartAsync("GameSessions", server);
        (await PutAsync($"{url}/games/long?turnSeconds=0")).ShouldBe(HttpStatusCode.BadRequest);
        (await PutAsync($"{url}/games/long/turns/1")).ShouldBe(HttpStatusCode.NotFound);
        foreach (var path in new[] { "long?turnSeconds=3600", "long/turns/1", "long/turns/1", "long", "quick?turnSeconds=1" })
            (await PutAsync($"{url}/games/{path}")).ShouldBe(HttpStatusCode.OK);
        await UntilLostAsync("quick");
        (await PutAsync($"{url}/games/quick/turns/1")).ShouldBe(HttpStatusCode.Conflict);

        await PutAsync($"{url}/games/orphan?turnSeconds=3");
        await first.KillAsync();
        (_, url) = await StartAsync("GameSessions", server);

        await UntilLostAsync("orphan");
        (await stage.Http.GetStringAsync($"{url}/games/long")).ShouldMatch("\"turn\":2,.*\"winner\":null");

        Task UntilLostAsync(string game) => stage.UntilAsync($"the end of {game}", async () =>
            (await stage.Http.GetStringAsync($"{url}/games/{game}")).Contains("\"winner\":\"second\""));
    }

    [InstalledFact("initdb")]
    public async Task DocumentCache_ShardComesBackOrIsFenced_NothingStaleIsReadOrWritten()
    {
        var server = stage.StartServer("documents");
        var apple = $"{(await StartAsync("DocumentCache", server, "a")).Url}/documents/apple";
        (await stage.Http.GetAsync(apple)).StatusCode.ShouldBe(HttpStatusCode.NotFound);
        await PutAsync(apple, 1);
        (await stage.Http.GetStringAsync(apple)).ShouldBe("1");
        await postgres.AskAsync("UPDATE divvy.entries SET json_text = '0'");
        (await stage.Http.GetStringAsync(apple)).ShouldBe("1", "a second read comes from memory");

        await StartAsync("DocumentCache", server, "b");
        await MoveAsync("b");
        await PutAsync(apple, 2);
        await MoveAsync("a");
        (await stage.Http.GetStringAsync(apple)).ShouldBe("2");

        // What a later owner does while this one stands still.
        await postgres.AskAsync("UPDATE divvy.fences SET generation = generation + 1");
        (await PutAsync(apple, 3)).ShouldBe(HttpStatusCode.InternalServerError);
        (await PutAsync(apple, 3)).ShouldBe(HttpStatusCode.ServiceUnavailable);
        (await postgres.AskAsync("SELECT value FROM divvy.state")).ShouldBe("2");

        Task MoveAsync(string instance) => stage.UntilAsync($"the shard at {instance}", async () =>
        {
            using var answer = (await stage.Http.GetAsync(apple)).EnsureSuccessStatusCode();
            var shard = answer.Headers.GetValues("Divvy-Shard").Single();
            using var pin = await stage.Http.PostAsJsonAsync(
                $"http://{server}/api/v1/namespaces/documents/shards/{shard}/pin", new { instance });
            return pin.IsSuccessStatusCode && answer.Headers.GetValues("Divvy-Instance").Single() == instance;
        });
    }

    [InstalledFact("node", "npm")]
    public async Task StreamTotals_KilledAndReshardedAndAllRecordsComeAgain_EachCountsOnce()
    {
        string[] stream = ["--stream", "orders", "--endpoint", $"{emulators.Kinesis}"];
        var (url, node) = ($"http://{Stage.FreeAddress()}", Stage.FreeAddress());
        await ChildProcess.RunAsync(Stage.Divvy, ["stream", "create", "--shards", "1", .. stream]);
        foreach (var (count, total) in new[] { (70, 70), (30, 100) })
        {
            await ChildProcess.RunAsync(Stage.Divvy, ["stream", "produce", "--count", $"{count}", .. stream]);
            var worker = stage.Start(Stage.Sample("StreamTotals"), ["--urls", url], new()
            {
                ["AWS_ACCESS_KEY_ID"] = "emulator",
                ["AWS_SECRET_ACCESS_KEY"] = "emulator",
                ["AWS_EC2_METADATA_DISABLED"] = "true",
                ["Divvy__Node__Address"] = node,
                ["Divvy__Node__DataDirectory"] = stage.Folder.File("node"),
                ["Divvy__Consumer__ApplicationName"] = EmulatorFixture.NewName("without-checkpoints"),
                ["Divvy__Consumer__Kinesis__Endpoint"] = $"{emulators.Kinesis}",
                ["Divvy__Consumer__Table__Endpoint"] = $"{emulators.DynamoDb}",
            });
            await stage.UntilAsync("the totals", async () => await stage.Http.GetFromJsonAsync<int>($"{url}/records") >= total);
            (await stage.Http.GetFromJsonAsync<int>($"{url}/records")).ShouldBe(total);
            await worker.KillAsync();
            if (total == 70)
                await ChildProcess.RunAsync(Stage.Divvy, ["stream", "split", "--count", "1", .. stream]);
        }
    }

    private async Task<(ChildProcess Process, string Url)> StartAsync(string sample, string server, string? id = null)
    {
        var url = $"http://{Stage.FreeAddress()}";
        var process = stage.Start(Stage.Sample(sample), ["--urls", url], new()
        {
            ["Divvy__Servers"] = server,
            ["Divvy__InstanceId"] = id,
            ["ConnectionStrings__postgres"] = postgres.Connection,
        });
        await stage.UntilOkAsync($"{url}/ready");
        return (process, url);
    }

    private async Task<HttpStatusCode> PutAsync(string url, int body = 0)
    {
        using var answer = await stage.Http.PutAsJsonAsync(url, body);
        return answer.StatusCode;
    }
}
