using Divvy.Commands.Output;

namespace Divvy.Cli.Tests.Values;

/// <summary><c>DeadlyWorkTests</c> runs the command after real crashes.</summary>
[Trait("Category", "Slow")]
public sealed class QuarantineCommandTests
{
    [Fact]
    public async Task Release_OfAnUnknownKeyOrWithoutTheRole_IsRejected()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 2", "a");

        (await cluster.RunAsync("quarantine list")).ShouldBe("KEY  KIND  METHOD  SINCE  UNTIL\nNothing is quarantined.");
        (await cluster.RunAsync("quarantine release a/b&c", ExitCode.NotFound)).ShouldContain("a/b&c");
        await cluster.RunAsync("quarantine release k --token operate", ExitCode.Denied);
    }
}
