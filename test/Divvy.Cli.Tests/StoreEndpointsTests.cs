using Divvy.Commands.Output;
using Divvy.Server;
using Divvy.Server.Addresses;
using Divvy.TestKit;
using Divvy.TestKit.Etcd;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Cli.Tests;

/// <summary>Which store <c>divvy store</c> uses.</summary>
public sealed class StoreEndpointsTests
{
    [Fact]
    public async Task Store_UsesTheVariableOfOtherCommands_UnlessItHasEndpoints()
    {
        var options = new ShardServerOptions { Listen = ListenAddress.Loopback(FreePort.Probe()), HasHttp = false };
        await using var server = await ShardServer.StartAsync(options, NullLoggerFactory.Instance, default);
        var console = new CapturedConsole().With("DIVVY_SERVER", $"{options.Listen}");

        (await console.RunAsync("store", "status")).ShouldBe(ExitCode.Ok, console.Error);

        console.Output.ShouldContain($"{options.Listen}");
        console.With("DIVVY_SERVER", "nowhere");
        (await console.RunAsync("store", "status", "--endpoints", $"{options.Listen}")).ShouldBe(ExitCode.Ok, console.Error);
        (await console.RunAsync("store", "status")).ShouldBe(ExitCode.Usage);
        console.Error.ShouldContain("DIVVY_SERVER");
    }

    /// <summary>Scripts of such a cluster have relied on the default address.</summary>
    [EtcdFact]
    [Trait("Category", "Slow")]
    public async Task Server_ThatUsesEtcd_IsNotTakenForTheStore()
    {
        await using var etcd = await EtcdProcess.StartNewAsync();
        var admin = $"127.0.0.1:{FreePort.Probe()}";
        await using var server = DivvyProcess.Start(
            "server", "--etcd", etcd.Endpoint, "--listen", $"127.0.0.1:{FreePort.Probe()}", "--http", admin);
        await server.WaitForLineAsync(line => line.Contains("Server is ready"), "the server is ready");

        (await LacksEtcdApiAsync($"http://{admin}")).ShouldBeTrue();
        (await LacksEtcdApiAsync(etcd.Endpoint)).ShouldBeFalse();
        (await LacksEtcdApiAsync($"http://127.0.0.1:{FreePort.Probe()}")).ShouldBeFalse();
    }

    private static async Task<bool> LacksEtcdApiAsync(string address)
    {
        ServerList.TryParse(address, out var list, out var error).ShouldBeTrue(error);
        await using var client = new StoreAdmin.StoreClient(list!.Servers, new(), login: null);
        return await client.LacksEtcdApiAsync(default);
    }
}
