using Divvy.Coordination.Reports;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;

namespace Divvy.WebConsole.Tests.Deciding;

public sealed class ReportRegistryTests
{
    [Fact]
    public void Gateways_TooManyTooLargeOrSilent_AreNotKept()
    {
        var time = new ManualTimeProvider();
        var book = new ReportRegistry(time);

        book.Note(new GatewayReport { Namespace = "carts", Gateway = new string('x', ReportRegistry.MaxReportBytes) });
        for (var number = 0; number <= ReportRegistry.MaxGateways; number++)
            book.Note(new GatewayReport { Namespace = "game", Gateway = $"{number}" });

        book.Of("carts").Gateways.ShouldBeEmpty();
        book.Of("game").Gateways.Count.ShouldBe(ReportRegistry.MaxGateways);
        time.Advance(2 * ReportRegistry.GatewayLife);
        book.Of("game").Gateways.ShouldBeEmpty();
    }
}
