using Divvy.Coordination.Reports;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;

namespace Divvy.WebConsole.Tests.Deciding;

public sealed class ReportBookTests
{
    [Fact]
    public void Gateways_TooManyTooLargeOrSilent_AreNotKept()
    {
        var time = new ManualTimeProvider();
        var book = new ReportBook(time);

        book.Note(new GatewayReport { Namespace = "carts", Gateway = new string('x', ReportBook.MaxReportBytes) });
        for (var number = 0; number <= ReportBook.MaxGateways; number++)
            book.Note(new GatewayReport { Namespace = "game", Gateway = $"{number}" });

        book.Of("carts").Gateways.ShouldBeEmpty();
        book.Of("game").Gateways.Count.ShouldBe(ReportBook.MaxGateways);
        time.Advance(2 * ReportBook.GatewayLife);
        book.Of("game").Gateways.ShouldBeEmpty();
    }
}
