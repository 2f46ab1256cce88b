using Divvy.Commands.Output;
using Divvy.Lab.EtcdLab.Stages;

namespace Divvy.Lab.Tests.EtcdLab.Stages;

public sealed class MetricPageTests
{
    [Fact]
    public void Sum_AnyPage_AddsExactlyTheSeriesAskedFor()
    {
        string[] names = ["a", "a_sum", "b_a"];
        string[] labels = ["", "{code=\"OK\"}", "{x=\"} 1\",code=\"OK\"}", "{grpc_code=\"OK\"}", "{code=\"OKAY\"}"];
        var random = new Random(1);
        for (var round = 0; round < 200; round++)
        {
            var samples = random.GetItems(names, 20).Select(name => (name, label: random.Next(5), value: random.Next(1000))).ToList();
            var page = new MetricPage("m", string.Concat(samples.Select(one => $"# HELP a 1\n{one.name}{labels[one.label]} {one.value:e3} 17\n")));

            page.Sum("a").ShouldBe(samples.Where(one => one.name == "a").Sum(one => one.value));
            page.Sum("a", ("code", "OK")).ShouldBe(samples.Where(one => one is ("a", 1 or 2, _)).Sum(one => one.value));
        }
    }

    [Fact]
    public void Metric_Missing_IsNoZero() =>
        Should.Throw<CommandException>(() => new MetricPage("etcd-2", "<html>")["up"]).Message.ShouldBe("etcd-2 has no metric up");
}
