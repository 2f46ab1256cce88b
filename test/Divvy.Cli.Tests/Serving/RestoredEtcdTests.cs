using System.Net;
using Divvy.Commands.Output;
using Divvy.TestKit;
using Divvy.TestKit.Etcd;

namespace Divvy.Cli.Tests.Serving;

/// <summary>A server, an instance and a gateway keep running while their etcd is restarted, or restored with etcd's own tools.</summary>
[Trait("Category", "Slow")]
public sealed class RestoredEtcdTests
{
    [EtcdFact]
    public Task Server_WhoseEtcdIsBehind_SaysSoAndStartsAgainOnceGenerationsAreRaised() => RestoreAsync(laterWrites: 0);

    [EtcdFact]
    public Task Server_WhoseEtcdHasPassedItsRevisionAgain_SaysSoAndStartsAgainOnceGenerationsAreRaised() => RestoreAsync(laterWrites: 40);

    private static async Task RestoreAsync(int laterWrites)
    {
        using var directory = new TempDirectory();
        using var http = new HttpClient();
        await using var etcd = await EtcdProcess.StartNewAsync();
        var admin = $"127.0.0.1:{FreePort.Probe()}";
        var (listen, view) = ($"127.0.0.1:{FreePort.Probe()}", $"127.0.0.1:{FreePort.Probe()}");
        await using var server = DivvyProcess.Start(
            "server", "--etcd", etcd.Endpoint, "--namespace", "default", "--listen", listen, "--http", admin);
        await server.WaitForLineAsync(line => line.Contains("Server is ready"), "the server is ready");
        await using var instance = DivvyProcess.Start(
            "client", "--server", listen, "--clients", "1", "--duration", "0s", "--http", $"{FreePort.Probe()}");
        await using var gateway = DivvyProcess.Start(
            "gateway", "--server", listen, "--key", "/{key}", "--listen", $"{FreePort.Probe()}", "--http", view);
        await gateway.WaitForLineAsync(line => line.Contains("gateway of default"), "the gateway is there");
        await WaitForGatewayAsync(HttpStatusCode.OK, "ok");
        await etcd.ControlAsync("snapshot", "save", directory.File("backup"));
        await RunAsync("ns", "create", "before-restart", "--shards", "2", "--server", admin);
        await etcd.RestartAsync();
        await RunAsync("ns", "create", "lost", "--shards", "2", "--server", admin);
        server.Lines.ShouldNotContain(line => line.Contains("stopped following"));

        server.Pause();
        await etcd.KillAsync();
        await etcd.RestoreAsync(directory.File("backup"));
        for (var write = 0; write < laterWrites; write++)
            await etcd.ControlAsync("put", "other", $"{write}");
        server.Resume();

        await server.WaitForLineAsync(line => line.Contains("stopped following"), "the server notices the restore");
        using var ready = await http.GetAsync(new Uri($"http://{admin}/ready"));
        ready.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        (await ready.Content.ReadAsStringAsync()).ShouldContain("raise-generations");
        foreach (var command in (string[])["safe", "doctor"])
        {
            var console = new CapturedConsole();
            (await console.RunAsync(command, "--server", admin)).ShouldNotBe(ExitCode.Ok);
            console.Output.ShouldContain("raise-generations");
        }

        await WaitForGatewayAsync(HttpStatusCode.ServiceUnavailable, "raise-generations");

        await RunAsync("store", "raise-generations", "--endpoints", etcd.Endpoint);

        await Eventually.Until(() => server.Lines.Count(line => line.Contains("Server is ready")) == 2, "the new server");
        var namespaces = await RunAsync("ns", "list", "--server", admin);
        namespaces.ShouldContain("default");
        namespaces.ShouldNotContain("lost");
        await WaitForGatewayAsync(HttpStatusCode.OK, "ok");
        server.Terminate();
        (await server.WaitForExitAsync()).ShouldBe(0, server.Tail());

        Task WaitForGatewayAsync(HttpStatusCode status, string text) => Eventually.HoldsAsync(async () =>
        {
            using var response = await http.GetAsync(new Uri($"http://{view}/ready"));
            response.StatusCode.ShouldBe(status, gateway.Tail());
            (await response.Content.ReadAsStringAsync()).ShouldContain(text);
        });
    }

    private static async Task<string> RunAsync(params string[] words)
    {
        var console = new CapturedConsole();
        (await console.RunAsync(words)).ShouldBe(ExitCode.Ok, console.Error);
        return console.Output;
    }
}
