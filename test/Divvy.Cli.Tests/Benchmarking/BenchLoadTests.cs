using System.Text.Json;
using Divvy.Commands.Output;
using Divvy.Lab.EtcdLab.Stages;
using Divvy.TestKit;
using Divvy.TestKit.Etcd;

namespace Divvy.Cli.Tests.Benchmarking;

/// <summary>What the loads do, as etcd's own counters tell it.</summary>
[Trait("Category", "Slow")]
public sealed class BenchLoadTests
{
    [EtcdFact]
    public async Task TxnMixedAndStm_AgainstEtcd_ReadAndWriteTheirShares()
    {
        await using var etcd = await EtcdProcess.StartNewAsync();

        (await CountsAsync($"--rw-ratio 3 txn-mixed --total 80 --key-space-size 20 --clients 4 --endpoints {etcd.Endpoint}")).ShouldBe([60, 20]);
        (await MetricsAsync(etcd))["etcd_debugging_mvcc_keys_total"].ShouldBe(20);
        await CountsAsync($"stm --total 10 --keys 9 --keys-per-txn 4 --txn-wr-percent 75 --stm-locker lock-rpc --endpoints {etcd.Endpoint}");

        var page = await MetricsAsync(etcd);
        page["etcd_mvcc_put_total"].ShouldBe(20 + (10 * 3) + 10);
        page.Sum("grpc_server_started_total", ("grpc_method", "Lock")).ShouldBe(10);
    }

    [EtcdFact]
    public async Task Range_PagedAndPrefixed_TakesACallForEachPage()
    {
        await using var etcd = await EtcdProcess.StartNewAsync();
        await CountsAsync($"txn-put --total 101 --txn-ops 100 --key-space-size 10100 --endpoints {etcd.Endpoint}");
        await CountsAsync($"put --prefix /ä/ --total 1 --dial-timeout 0 --endpoints {etcd.Endpoint}");

        await CountsAsync($"range --prefix --paginate --total 2 --endpoints {etcd.Endpoint}");
        await CountsAsync($"range --prefix /ä/ --paginate --total 1 --endpoints {etcd.Endpoint}");

        (await MetricsAsync(etcd)).Sum("grpc_server_started_total", ("grpc_method", "Range")).ShouldBe(5);
        (await etcd.ControlAsync("get", "/ä/", "--prefix", "--write-out=json")).ShouldContain("\"count\":1}");
        var console = new CapturedConsole();
        (await console.RunAsync("bench", "range", "a", "--stream", "--total=1", "--endpoints", etcd.Endpoint)).ShouldBe(ExitCode.Failed);
        console.Output.ShouldContain("RangeStream");
    }

    [EtcdFact]
    public async Task WatchGet_AgainstEtcd_MakesEveryWatcher()
    {
        await using var etcd = await EtcdProcess.StartNewAsync();

        (await CountsAsync($"watch-get --watchers 50 --streams 3 --events 4 --endpoints {etcd.Endpoint}")).Single().ShouldBePositive();

        (await MetricsAsync(etcd)).Sum("grpc_server_msg_received_total", ("grpc_method", "Watch")).ShouldBe(50);
    }

    [Fact]
    public async Task MvccPut_ForPerfdash_WritesItsPercentilesInMilliseconds()
    {
        using var folder = new TempDirectory();
        var console = new CapturedConsole().With("ARTIFACTS", folder.Path);

        (await console.RunAsync("bench mvcc put --txn --txn-ops 3 --total 200 --report-perfdash -o json".Split(' '))).ShouldBe(ExitCode.Ok, console.Error);

        var report = JsonElement.Parse(console.Output).GetProperty("reports")[0];
        report.GetProperty("count").GetInt32().ShouldBe(200);
        JsonElement.Parse(File.ReadAllText(Directory.GetFiles(folder.Path, "EtcdAPI_benchmark_mvcc-put_*").Single()))
            .GetProperty("dataItems")[0].GetProperty("data").GetProperty("Perc90").GetDouble()
            .ShouldBe(report.GetProperty("percentilesMs").GetProperty("p90").GetDouble(), 0.0001);
    }

    private static async Task<long[]> CountsAsync(string line)
    {
        var console = new CapturedConsole();
        (await console.RunAsync($"bench {line} -o json".Split(' '))).ShouldBe(ExitCode.Ok, console.Error + console.Output);
        return [.. JsonElement.Parse(console.Output).GetProperty("reports").EnumerateArray().Select(report => report.GetProperty("count").GetInt64())];
    }

    private static async Task<MetricPage> MetricsAsync(EtcdProcess etcd)
    {
        using var http = new HttpClient();
        return new MetricPage("etcd", await http.GetStringAsync($"{etcd.Endpoint}/metrics"));
    }
}
