using Divvy.Commands.Output;
using Divvy.Server;
using Divvy.Server.Addresses;
using Divvy.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Cli.Tests;

public sealed class CompactCommandTests
{
    /// <summary>A quiet node has compacted its current revision by itself.</summary>
    [Fact]
    public async Task Compact_WithNoHistoryLeft_SucceedsUnlessItNamesTheRevision()
    {
        var options = new ShardServerOptions { Listen = ListenAddress.Loopback(FreePort.Probe()), HasHttp = false };
        await using var server = await ShardServer.StartAsync(options, NullLoggerFactory.Instance, default);
        var console = new CapturedConsole();
        string[] compact = ["store", "compact", "--physical", "--endpoints", $"{options.Listen}"];

        // The server writes a few keys while it starts.
        await Eventually.HoldsAsync(async () =>
        {
            (await console.RunAsync(compact)).ShouldBe(ExitCode.Ok, console.Error);
            console.Output.ShouldContain("is already compacted");
        });

        (await console.RunAsync([.. compact, "1"])).ShouldBe(ExitCode.Usage);
        console.Error.ShouldContain("has been compacted");
    }
}
