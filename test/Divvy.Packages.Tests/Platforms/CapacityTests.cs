using System.Net;
using System.Net.Sockets;
using Divvy.Packages.Tests.Programs;
using Divvy.Packages.Tests.Upgrades;

namespace Divvy.Packages.Tests.Platforms;

/// <summary>Processes that reach a limit reject work, and recover when there is room again.</summary>
[Trait("Category", "Slow")]
public sealed class CapacityTests(BlobsProgram blobs) : IClassFixture<BlobsProgram>
{
    /// <summary>What .NET gives its heap in a container of 512 MiB.</summary>
    private static readonly Dictionary<string, string?> small = new() { ["DOTNET_GCHeapHardLimit"] = $"{384 << 20:x}" };

    [Fact]
    public async Task Node_InASmallContainer_IsFullInsteadOfOutOfMemory()
    {
        await using var stage = new Stage();
        var (program, nodes) = (blobs.Executable, new NodeSet(stage, 1) { Environment = small });
        await nodes.StartAllAsync(program);
        var stored = await FillAsync(stage, nodes.Urls[0]);

        await nodes[0].KillAsync();
        await nodes.StartAllAsync(program);
        await FreeAsync(stage, nodes.Urls[0], stored);
    }

    [Fact]
    public async Task Entities_InAFullStore_AreClearedByCallsMessagesAndTimers()
    {
        await using var stage = new Stage();
        var program = await TestProgram.BuildWithEntitiesAsync(stage.Folder, "Carts");
        var admin = Stage.FreeAddress();
        // This heap leaves the store 8 MiB.
        var nodes = new NodeSet(stage, 1) { Environment = new() { ["DOTNET_GCHeapHardLimit"] = $"{224 << 20:x}" } };
        await nodes.StartAllAsync(program, _ => ["--Divvy:Entities:IsPaused=true"]);
        string[] tiny = ["fill/call?size=1", "fill/message?size=1", "fill/timer?size=1", "tell/message", "expire/timer"];
        foreach (var path in tiny)
            (await PostAsync(path)).ShouldBe(HttpStatusCode.OK);
        for (var count = 0; await PostAsync($"fill/{count}?size=200000") != HttpStatusCode.InsufficientStorage; count++)
            count.ShouldBeLessThan(100);
        nodes[0].Terminate();
        await nodes[0].WaitForExitAsync();

        await nodes.StartAllAsync(program, _ => [$"--Divvy:Node:Admin={admin}"]);
        var rejected = new SteadyLoad<HttpStatusCode>(200, number => PostAsync($"fill/{(number % 2 == 0 ? "call" : "new")}?size=100000"));
        await using (rejected)
        {
            await stage.UntilAsync("rejections", () => Task.FromResult(rejected.Answers.Count > 100));
            (await PostAsync("clear/call")).ShouldBe(HttpStatusCode.OK);
            foreach (var id in (string[])["call", "message", "timer"])
                await stage.UntilAsync(id, async () => await stage.Http.GetStringAsync($"{nodes.Urls[0]}/count/{id}") == "0");
        }

        rejected.Answers.ShouldNotContain(HttpStatusCode.OK);
        await stage.UntilAsync("an empty outbox", async () =>
        {
            var show = stage.Start(Stage.Divvy, ["entities", "show", "Cart", "sender", "-n", "carts", "--server", admin]);
            await show.WaitForExitAsync();
            return show.Tail().Contains("has no state, timers or messages");
        });
        foreach (var id in Enumerable.Range(0, 5))
            (await PostAsync($"clear/{id}")).ShouldBe(HttpStatusCode.OK);
        (await PostAsync("fill/new?size=1")).ShouldBe(HttpStatusCode.OK);

        async Task<HttpStatusCode> PostAsync(string path)
        {
            using var response = await stage.Http.PostAsync($"{nodes.Urls[0]}/{path}", null);
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task Server_AtItsQuota_TakesWritesAgainWithoutAnOperator()
    {
        await using var stage = new Stage();
        var (server, url) = (Stage.FreeAddress(), $"http://{Stage.FreeAddress()}");
        stage.Start(Stage.Divvy, ["server", "--listen", server, "--no-http", "--namespace", "blobs", "--shards", "4", "--quota-bytes", "16000000"]);
        stage.Start(blobs.Executable, [$"--server=http://{server}", $"--urls={url}"]);

        await FreeAsync(stage, url, await FillAsync(stage, url));
    }

    [Fact]
    public async Task Server_WithMoreConnectionsThanDescriptors_ClosesSomeAndKeepsRunning()
    {
        await using var stage = new Stage();
        var address = Stage.FreeAddress();
        var server = stage.Start("/bin/sh", ["-c", $"ulimit -n 600; exec \"$0\" server --listen {address} --no-http", Stage.Divvy]);
        await server.WaitForLineAsync(line => line.Contains("Server is ready"), "the start", Stage.Patience);

        var clients = Enumerable.Range(0, 600).Select(_ => new TcpClient()).ToList();
        foreach (var client in clients)
            _ = await Record.ExceptionAsync(() => client.ConnectAsync(IPEndPoint.Parse(address)));
        await server.WaitForLineAsync(line => line.Contains("limit of 600 open files"), "the warning");
        clients.ForEach(client => client.Dispose());

        await stage.UntilOkAsync($"http://{address}/metrics");
    }

    /// <summary>Returns how many values were stored before the first 507.</summary>
    private static async Task<int> FillAsync(Stage stage, string url)
    {
        var stored = 0;
        while (await SendAsync(stage, HttpMethod.Put, url, stored) is not HttpStatusCode.InsufficientStorage and var status)
        {
            status.ShouldBe(HttpStatusCode.OK, stage.Tails);
            stored++;
        }

        stored.ShouldBeGreaterThan(50);
        return stored;
    }

    private static async Task FreeAsync(Stage stage, string url, int stored)
    {
        (await SendAsync(stage, HttpMethod.Put, url, stored)).ShouldBe(HttpStatusCode.InsufficientStorage);
        await stage.UntilAsync("the last value", async () => await stage.Http.GetStringAsync($"{url}/blobs/{stored - 1}") == "200000");
        foreach (var key in Enumerable.Range(0, 10))
            (await SendAsync(stage, HttpMethod.Delete, url, key)).ShouldBe(HttpStatusCode.OK);
        (await SendAsync(stage, HttpMethod.Put, url, stored)).ShouldBe(HttpStatusCode.OK);
    }

    /// <summary>Retries while the shard is unavailable.</summary>
    private static async Task<HttpStatusCode> SendAsync(Stage stage, HttpMethod method, string url, int key)
    {
        HttpStatusCode status = default;
        await stage.UntilAsync($"{method} {key}", async () =>
        {
            using var response = await stage.Http.SendAsync(new(method, $"{url}/blobs/{key}"));
            return (status = response.StatusCode) is not (HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout);
        });
        return status;
    }
}
