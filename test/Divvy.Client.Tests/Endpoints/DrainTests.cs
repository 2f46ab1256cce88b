using System.Collections.Concurrent;
using System.Globalization;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;

namespace Divvy.Client.Tests.Endpoints;

/// <summary>The promise to callers that know nothing of shards: a planned move fails none of their requests, and runs each
/// once. Every counter has one caller, who must see it grow by one with each answer.</summary>
public sealed class DrainTests
{
    private const int Callers = 64;
    private const int KeysPerCaller = 8;
    private const int AnswersBetweenSteps = 2_000;

    [Fact]
    public async Task DrainAndJoin_BehindAPlainLoadBalancer_FailNothingAndRunEachRequestOnce()
    {
        await using var cluster = await ScoreCluster.StartAsync(instances: 3);
        await using var proxy = await RoundRobinProxy.StartAsync(cluster.Instances.Select(app => app.Urls.First()));
        var load = new Load(proxy.Address);
        await load.ContinueAsync();

        var leaving = cluster.Instances[0];
        (await leaving.GetHost().DrainAsync()).ShouldBeTrue();
        leaving.CountOwned().ShouldBe(0);
        await load.ContinueAsync();
        await leaving.GetHost().StopAsync();
        await load.ContinueAsync();
        proxy.Remove(leaving.Urls.First());
        await leaving.StopAsync();
        await load.ContinueAsync();

        // Called from its first moment on, before it has a session.
        var joining = await cluster.AddInstanceAsync("late");
        proxy.Add(joining.Urls.First());
        await Eventually.Until(() => joining.CountOwned() > 0, "shards at the new instance");
        await load.ContinueAsync();

        (await load.StopAsync()).ShouldBeEmpty();
        load.Answered.ShouldBeGreaterThan(3 * AnswersBetweenSteps);
    }

    private sealed class Load
    {
        private readonly ConcurrentQueue<string> failures = [];
        private readonly CancellationTokenSource stopping = new();
        private readonly HttpClient client;
        private readonly Task running;
        private int answered;

        public Load(string address)
        {
            client = new HttpClient { BaseAddress = new Uri(address) };
            running = Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => Task.Run(() => CallAsync(caller))));
        }

        public int Answered => Volatile.Read(ref answered);

        public Task ContinueAsync()
        {
            var enough = Answered + AnswersBetweenSteps;
            return Eventually.Until(() => Answered > enough, "more answers");
        }

        public async Task<IReadOnlyCollection<string>> StopAsync()
        {
            await stopping.CancelAsync();
            await running;
            client.Dispose();
            return failures;
        }

        private async Task CallAsync(int caller)
        {
            var counts = new long[KeysPerCaller];
            for (var i = 0; !stopping.IsCancellationRequested; i = (i + 1) % KeysPerCaller)
            {
                var path = $"/players/caller-{caller}-{i}/score";
                using var response = await client.PostAsync(path, null);
                var body = await response.Content.ReadAsStringAsync();
                var expected = (++counts[i]).ToString(CultureInfo.InvariantCulture);
                if (!response.IsSuccessStatusCode || body != expected)
                    failures.Enqueue($"{path}: expected {expected}, got {(int)response.StatusCode} {body}");
                Interlocked.Increment(ref answered);
            }
        }
    }
}
