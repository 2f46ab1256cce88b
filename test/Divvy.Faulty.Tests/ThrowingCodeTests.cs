using Divvy.TestKit;

namespace Divvy.Faulty.Tests;

/// <summary>The table "Exceptions" of docs/design/containment.md, in a real process.</summary>
[Trait("Category", "Slow")]
public sealed class ThrowingCodeTests
{
    private static readonly string[] places =
    [
        "discovery", "activation", "turn", "message", "timer", "effect", "projection", "source listing", "source description", "source read",
        "local call", "remote call", "fan-out", "connection", "writing remote call", "reading remote call", "writing reply to remote call",
        "reading reply to remote call", "HTTP handler", "endpoint", "all calls",
    ];

    [Theory]
    [InlineData("cancellation", "")]
    [InlineData("token", "A callback on a cancellation token has thrown")]
    [InlineData("message", "UnreadableException cannot be read")]
    [InlineData("inner", "UnreadableException cannot be read")]
    [InlineData("logger", "A logging provider has thrown")]
    [InlineData("meter", "A MeterListener has thrown")]
    [InlineData("span start", "An ActivityListener has thrown")]
    [InlineData("span stop", "An ActivityListener has thrown")]
    public async Task Fault_InEveryPlace_IsReportedAndEndsNeitherTheProcessNorALoop(string kind, string report)
    {
        using var home = new TempDirectory();
        string[] settings =
        [
            $"Node:Address=127.0.0.1:{FreePort.Probe()}", $"Node:Admin=127.0.0.1:{FreePort.Probe()}", "Node:BootstrapExpect=1", "Node:Shards=1",
            "Node:DataDirectory=data", "Entities:TurnTimeout=00:00:02", "Entities:CallTimeout=00:00:05",
        ];
        await using var node = Programs.StartFaulty(
            home, [kind, "--urls=http://127.0.0.1:0", "--Logging:LogLevel:Microsoft=None", .. settings.Select(setting => $"--Divvy:{setting}")]);

        foreach (var place in places)
            await node.WaitForLineAsync(line => line == $"survived {place}", $"the second visit of '{place}'", Programs.Patience);
        node.Terminate();

        (await node.WaitForExitAsync()).ShouldBe(0, node.Tail());
        node.Lines.ShouldContain(line => line.Contains(report));
    }
}
