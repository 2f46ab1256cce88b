using System.Net;
using System.Net.Sockets;
using Divvy.Packages.Tests.Programs;

namespace Divvy.Packages.Tests.Platforms;

/// <summary>Processes that reach a limit reject work, and recover when there is room again.</summary>
[Trait("Category", "Slow")]
public sealed class CapacityTests
{
    /// <summary>What .NET gives its heap in a container of 512 MiB.</summary>
    private static readonly Dictionary<string, string?> small = new() { ["DOTNET_GCHeapHardLimit"] = $"{384 << 20:x}" };

    [Fact]
    public async Task Node_InASmallContainer_IsFullInsteadOfOutOfMemory()
    {
        await using var stage = new Stage();
        var (program, nodes) = (await TestProgram.BuildAsync(stage.Folder, "Blobs"), new NodeSet(stage, 1) { Environment = small });
        await nodes.StartAllAsync(program);
        var stored = await FillAsync(stage, nodes.Urls[0]);

        await nodes[0].KillAsync();
        await nodes.StartAllAsync(program);
        await FreeAsync(stage, nodes.Urls[0], stored);
    }

    [Fact]
    public async Task Server_AtItsQuota_TakesWritesAgainWithoutAnOperator()
    {
        await using var stage = new Stage();
        var (server, url) = (Stage.FreeAddress(), $"http://{Stage.FreeAddress()}");
        stage.Start(Stage.Divvy, ["server", "--listen", server, "--no-http", "--namespace", "blobs", "--shards", "4", "--quota-bytes", "16000000"]);
        stage.Start(await TestProgram.BuildAsync(stage.Folder, "Blobs"), [$"--server=http://{server}", $"--urls={url}"]);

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
