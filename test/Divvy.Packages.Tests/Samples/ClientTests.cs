using System.Collections.Concurrent;
using System.Net;
using Divvy.TestKit;

namespace Divvy.Packages.Tests.Samples;

/// <summary>The clients of docs/guides/other-languages.md call the sample Bank through a proxy that spoils attempts.
/// </summary>
[Trait("Category", "Slow")]
public sealed class ClientTests : IAsyncLifetime
{
    private readonly Stage stage = new();
    private readonly HttpListener proxy = new();
    private readonly string proxyUrl = $"http://{Stage.FreeAddress()}";
    private readonly ConcurrentQueue<string> keys = [];
    private readonly NodeSet bank;

    public ClientTests() => bank = new(stage, 1);

    private enum Fault
    {
        None,
        BrokenResponse,
        Unavailable,
        StillRunning,
        Conflict,
        ResponseLost,
    }

    public async Task InitializeAsync()
    {
        proxy.Prefixes.Add($"{proxyUrl}/");
        proxy.Start();
        await bank.StartAllAsync(Stage.Sample("Bank"));
    }

    public async Task DisposeAsync()
    {
        proxy.Close();
        await stage.DisposeAsync();
    }

    [InstalledFact("python3")]
    public Task Python_ThroughFaults_DepositsOnce() => CheckAsync("python3", "deposit.py");

    [InstalledFact("node")]
    public Task Node_ThroughFaults_DepositsOnce() => CheckAsync("node", "deposit.mjs");

    private async Task CheckAsync(string runtime, string script)
    {
        var retried = await DepositAsync(runtime, script, Fault.BrokenResponse, Fault.Unavailable, Fault.StillRunning, Fault.None);
        retried.Lines.ShouldBe(["5"]);
        keys.Distinct().Count().ShouldBe(1);

        (await DepositAsync(runtime, script, Fault.None)).Lines.ShouldBe(["10"]);

        foreach (var final in new[] { Fault.Conflict, Fault.ResponseLost })
        {
            var rejected = await DepositAsync(runtime, script, final);
            rejected.ExitCode.ShouldBe(1);
            rejected.Tail().ShouldContain($"\"{final}\"");
        }
    }

    /// <summary>The client must make exactly one attempt at the proxy for each fault. Nothing listens at its second
    /// address.</summary>
    private async Task<ChildProcess> DepositAsync(string runtime, string script, params Fault[] faults)
    {
        string[] arguments = [PackageFeed.Repository($"samples/Clients/{script}"), "ann", "5", proxyUrl, $"http://{Stage.FreeAddress()}"];
        var client = stage.Start(InstalledFactAttribute.Find(runtime)!, arguments, new() { ["no_proxy"] = "127.0.0.1" });
        foreach (var fault in faults)
            await RespondAsync(await proxy.GetContextAsync().WaitAsync(Stage.Patience), fault);
        await client.WaitForExitAsync();
        return client;
    }

    private async Task RespondAsync(HttpListenerContext context, Fault fault)
    {
        var key = context.Request.Headers["Idempotency-Key"]!;
        keys.Enqueue(key);
        // Every attempt reaches the bank, so a client that changes its key deposits twice.
        using var request = new HttpRequestMessage(HttpMethod.Post, bank.Urls[0] + context.Request.RawUrl);
        request.Headers.Add("Idempotency-Key", key);
        using var real = (await stage.Http.SendAsync(request)).EnsureSuccessStatusCode();
        var body = fault == Fault.None ? await real.Content.ReadAsStringAsync() : $"{{\"title\":\"{fault}\"}}";

        var response = context.Response;
        response.KeepAlive = false;
        response.StatusCode = fault switch
        {
            Fault.Unavailable => 503,
            Fault.StillRunning or Fault.Conflict => 409,
            Fault.ResponseLost => 504,
            _ => 200,
        };
        if (fault == Fault.StillRunning)
            response.Headers["Retry-After"] = "1";
        response.ContentLength64 = fault == Fault.BrokenResponse ? body.Length + 1 : body.Length;
        await response.OutputStream.WriteAsync(System.Text.Encoding.UTF8.GetBytes(body));
        if (fault == Fault.BrokenResponse)
            response.Abort();
        else
            response.Close();
    }
}
