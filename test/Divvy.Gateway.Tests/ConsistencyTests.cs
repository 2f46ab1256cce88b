using System.Diagnostics;
using System.Globalization;
using Divvy.Core.Keys;
using Divvy.Gateway.Tests.Cluster;
using Divvy.TestKit;
using Xunit.Abstractions;

namespace Divvy.Gateway.Tests;

/// <summary>Writes through two gateways and past them, moves, splits, merges and kills, all at once. DIVVY_SOAK_SECONDS
/// makes it longer.</summary>
public sealed class ConsistencyTests(ITestOutputHelper output) : IDisposable
{
    private const int Keys = 12;
    private const int Readers = 2;

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(
        int.TryParse(Environment.GetEnvironmentVariable("DIVVY_SOAK_SECONDS"), out var seconds) ? seconds : 6);

    private readonly Random dice = new(11);
    private readonly HttpClient straight = new();
    private int answered;
    private int failed;
    private int old;
    private int fromMemory;
    private int past;
    private int splits;
    private int merges;
    private int lastCount = ValueCluster.Shards;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Slow")]
    public async Task Reads_WhileEverythingMoves_AreNeverOld(bool kills)
    {
        await using var cluster = await ValueCluster.StartAsync(instances: 3, Configure, NamespaceLayout.Ranges);
        HttpClient[] gateways = [cluster.Http, await cluster.AddGatewayAsync(Configure)];
        using var stop = new CancellationTokenSource();
        var callers = Enumerable.Range(0, Keys).Select(key => UseAsync(cluster, gateways, $"k{key}", stop.Token)).ToList();
        var (operations, refused) = (0, 0);
        // A slow machine takes longer, until a split and a merge have happened under load.
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < Duration + (splits > 0 && merges > 0 ? default : Eventually.Patience); operations++)
            refused += await DisturbAsync(cluster, operations, kills) ? 0 : 1;
        await stop.CancelAsync();
        await Task.WhenAll(callers);
        output.WriteLine($"{answered} answered, {fromMemory} of them from memory, {failed} failed, {old} old,"
            + $" {past} writes past the gateways, {operations} operations, {refused} refused, {splits} splits, {merges} merges");
        splits.ShouldBeGreaterThan(0);
        merges.ShouldBeGreaterThan(0);
        answered.ShouldBeGreaterThan(100);
        fromMemory.ShouldBeGreaterThan(100);
        past.ShouldBeGreaterThan(10);
        old.ShouldBe(0);
        if (!kills)
            failed.ShouldBe(0);
    }

    private static void Configure(ShardGatewayOptions options) =>
        (options.Cache, options.CacheTtl) = (CacheMode.On, TimeSpan.FromHours(1));

    public void Dispose() => straight.Dispose();

    /// <summary>Does something to the cluster. False: it could not be done.</summary>
    private async Task<bool> DisturbAsync(ValueCluster cluster, int number, bool kills)
    {
        if (number % 4 == 0)
        {
            await cluster.AddInstanceAsync($"next{number}");
            await cluster.EndInstanceAsync(cluster.Instances[0], isKilled: kills && number % 8 == 0);
            return true;
        }
        var shards = cluster.Table.Entries.ToList();
        // What counts is what has reached the gateway's table, not what the server has accepted.
        splits += shards.Count > lastCount ? 1 : 0;
        merges += shards.Count < lastCount ? 1 : 0;
        lastCount = shards.Count;
        var shard = shards[dice.Next(shards.Count)].Shard;
        var isMerge = shards.Count > ValueCluster.Shards;
        using var answer = await cluster.Api.PostAsJsonAsync($"shards/{shard}/{(isMerge ? "merge" : "split")}", new { });
        return answer.IsSuccessStatusCode;
    }

    /// <summary>One writer, whose numbers grow, and some readers.</summary>
    private async Task UseAsync(ValueCluster cluster, HttpClient[] gateways, string key, CancellationToken stop)
    {
        var acknowledged = 0;
        var readers = Enumerable.Range(0, Readers).Select(async reader =>
        {
            while (!stop.IsCancellationRequested)
            {
                if (Volatile.Read(ref acknowledged) is > 0 and var floor)
                    await ReadAsync(gateways[reader % gateways.Length], key, floor);
                else
                    await Task.Yield();
            }
        }).ToList();
        for (var number = 1; !stop.IsCancellationRequested; number++)
        {
            if (await WriteAsync(cluster, gateways, key, number))
                Volatile.Write(ref acknowledged, number);
            // The more of these, the more come from memory.
            for (var i = 0; i < number % 8 && acknowledged > 0; i++)
                await ReadAsync(gateways[i % gateways.Length], key, acknowledged);
        }
        await Task.WhenAll(readers);
    }

    private async Task ReadAsync(HttpClient gateway, string key, int floor)
    {
        using var answer = await gateway.GetAsync($"/values/{key}", CancellationToken.None);
        if (!Count(answer))
            return;
        // A read that finds no route, or cannot share a load, goes past the cache and has no status of it.
        if (answer.Headers.TryGetValues("Cache-Status", out var status) && status.Single().EndsWith("hit", StringComparison.Ordinal))
            Interlocked.Increment(ref fromMemory);
        if (int.Parse(await answer.Content.ReadAsStringAsync(CancellationToken.None), CultureInfo.InvariantCulture) < floor)
            Interlocked.Increment(ref old);
    }

    /// <summary>Writes through one of the gateways or past them.</summary>
    private async Task<bool> WriteAsync(ValueCluster cluster, HttpClient[] gateways, string key, int number)
    {
        var way = number % (gateways.Length + 1);
        if (way == gateways.Length)
            return await WritePastAsync(cluster, key, number);
        using var answer = await gateways[way].PutAsync(
            $"/values/{key}", new StringContent($"{number}"), CancellationToken.None);
        return Count(answer);
    }

    /// <summary>Writes at any instance, which may be about to end.</summary>
    private async Task<bool> WritePastAsync(ValueCluster cluster, string key, int number)
    {
        try
        {
            using var answer = await straight.PutAsync(
                $"{cluster.Instances[^1].Urls.Single()}/values/{key}", new StringContent($"{number}"));
            if (answer.IsSuccessStatusCode)
                Interlocked.Increment(ref past);
            return answer.IsSuccessStatusCode;
        }
        catch (Exception failure) when (failure is HttpRequestException or ObjectDisposedException)
        {
            return false;
        }
    }

    private bool Count(HttpResponseMessage answer)
    {
        Interlocked.Increment(ref answer.IsSuccessStatusCode ? ref answered : ref failed);
        if (!answer.IsSuccessStatusCode && failed < 5)
            output.WriteLine($"{answer.RequestMessage?.Method} {answer.RequestMessage?.RequestUri}: {(int)answer.StatusCode}");
        return answer.IsSuccessStatusCode;
    }
}
