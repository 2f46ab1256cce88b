using Divvy.Core.Streams;
using Divvy.Kinesis.Leases;

namespace Divvy.Streams.Tests.Leases;

public sealed class StreamLookTests
{
    [Fact]
    public void LostLease_AtATimestamp_KeepsItsTime_WhenAnotherIsConfigured()
    {
        var missing = new StreamLease("shard") { Checkpoint = Checkpoint.AtTimestamp };
        var look = new StreamLook([], [], Epoch: null, []) { Lost = [missing with { LatestMs = 5 }], InitialMs = 9 };

        look.Complete(missing, Checkpoint.AtTimestamp).LatestMs.ShouldBe(5);
    }
}
