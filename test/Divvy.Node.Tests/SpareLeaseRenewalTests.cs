using Divvy.Client.Storage.Leases;
using Divvy.Node.Life;
using Divvy.TestKit;

namespace Divvy.Node.Tests;

public sealed class SpareLeaseRenewalTests
{
    [Theory]
    [InlineData("led", 1, false)]
    [InlineData("led", 2, true)]
    [InlineData("led", 12, true)]
    [InlineData("led", 13, false)]
    [InlineData(null, 5, false)]
    public void RenewIfLate_OnlyAtTheLeaderAndForAWhile_SurvivesAFailure(string? cluster, int seconds, bool renews)
    {
        var time = new ManualTimeProvider();
        var table = new FailingTable();
        var spare = new SpareLeaseRenewal(() => cluster, time);

        time.Advance(TimeSpan.FromSeconds(seconds));
        spare.RenewIfLate(table);

        table.WasCalled.ShouldBe(renews);
    }

    private sealed class FailingTable : IBlockingLeaseTable
    {
        public bool WasCalled { get; private set; }

        public void RenewBlocking(string cluster)
        {
            WasCalled = true;
            throw new IOException("The database is down.");
        }
    }
}
