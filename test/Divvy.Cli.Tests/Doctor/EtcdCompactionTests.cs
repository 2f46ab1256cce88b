using Divvy.Client.Etcd;
using Divvy.Server.Addresses;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Divvy.TestKit.Etcd;

namespace Divvy.Cli.Tests.Doctor;

[Trait("Category", "Slow")]
public sealed class EtcdCompactionTests
{
    private const int Quota = 16 << 20;

    [EtcdFact]
    public async Task Etcd_ThatGrowsWithoutCompaction_IsReportedAlsoByALaterServer()
    {
        // etcd commits every put by itself, so that its size is current after each.
        await using var etcd = await EtcdProcess.StartNewAsync(new() { Arguments = [$"--quota-backend-bytes={Quota}", "--backend-batch-limit=1"] });
        await using var store = StoreFixture.Connect(etcd.Endpoint, Eventually.Patience);
        await using (var cluster = await StartAsync())
        {
            await ExpectAsync(cluster, "note It has not been compacted yet");
            var revision = await OverwriteAsync();
            await ExpectAsync(cluster, @"problem It has never been compacted, and holds [23]\.\d MiB.* 16.0 MiB.*--auto-compaction-retention=1h");
            // Divvy has left the history alone.
            await store.GetAsync(EtcdRange.Key("k"), new() { Revision = 1 });

            await store.CompactAsync(revision, physical: true);
            await Eventually.Until(async () => await WriteAndMeasureAsync() < Quota / 16, "the compaction frees its space");
            await ExpectAsync(cluster, "ok ");
        }

        await OverwriteAsync();
        await using var later = await StartAsync();
        await ExpectAsync(later, @"problem It has grown by [123]\.\d MiB since its last compaction");
        using var http = new HttpClient();
        var metrics = await http.GetStringAsync($"http://{later.Options[0].Http}/metrics");
        metrics.ShouldMatch(@"(?m)^divvy_etcd_uncompacted_bytes\S* \d{7}$");
        metrics.ShouldMatch($@"(?m)^divvy_etcd_quota_bytes\S* {Quota}$");

        Task<DoctorCluster> StartAsync() => DoctorCluster.StartAsync(1, options =>
        {
            options.Etcd = new ServerList([new Uri(etcd.Endpoint)]);
            options.Store = new();
        });

        async Task<long> OverwriteAsync()
        {
            for (var n = 0; n < 16; n++)
                await store.PutAsync("k", new byte[128 << 10]);
            return await store.PutAsync("k", new byte[1]);
        }

        async Task<long> WriteAndMeasureAsync()
        {
            await store.PutAsync("k", new byte[1]);
            return (await store.StatusAsync()).DbSizeInUse;
        }
    }

    private static Task ExpectAsync(DoctorCluster cluster, string pattern) => cluster.ExpectAsync(_ =>
    {
        var result = cluster.Last.Results.Single(one => one.Check == "compaction");
        $"{result.Status} {result.Message} {result.Advice}".ShouldMatch($"^{pattern}");
    });
}
