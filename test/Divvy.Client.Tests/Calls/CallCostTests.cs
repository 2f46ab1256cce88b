using Divvy.TestKit;

namespace Divvy.Client.Tests.Calls;

/// <summary>Alone in the process while it runs: it counts what the whole process allocates.</summary>
[Collection(nameof(CallCostTests))]
[CollectionDefinition(nameof(CallCostTests), DisableParallelization = true)]
public sealed class CallCostTests(Xunit.Abstractions.ITestOutputHelper output)
{
    private static readonly int Calls = RunLength.Pick(5_000, 20_000);

    /// <summary>Caller and owner together, with keys, serialized requests and answers.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task CallAsync_OverALine_AllocatesUnder1000Bytes()
    {
        await using var cluster = await CallCluster.StartAsync(instances: 1);
        await RunAsync();
        var before = GC.GetTotalAllocatedBytes(precise: true);
        await RunAsync();
        var bytes = (GC.GetTotalAllocatedBytes(precise: true) - before) / Calls;
        output.WriteLine($"{bytes} bytes a call");
        bytes.ShouldBeLessThan(1_000);

        async Task RunAsync()
        {
            for (var i = 0; i < Calls; i++)
                await cluster.Caller.CallAsync<Add, long>("apples", new Add(1));
        }
    }
}
