using System.Diagnostics;
using System.Globalization;
using Divvy.TestKit;
using Divvy.TestKit.Etcd;
using Xunit.Abstractions;

namespace Divvy.Store.Tests.Differential;

/// <summary>
/// The same random requests to a fresh store and a fresh etcd, over gRPC: every answer must be the same, to the
/// revision and the letter, and so must be what watches hear. The requests come in rounds, each with servers and a seed
/// of its own; a round that finds a difference is replayed with ever fewer requests, and the shortest list that still
/// shows one is printed. Every other round has authentication on, and every fourth ends with the end of the shortest
/// lease and a time without a leader.
/// <para>Some 20,000 requests in a usual run, fewer where the machine is slow; as many as the environment variable
/// DIVVY_DIFFERENTIAL says, however long they take, where it is set. DIVVY_DIFFERENTIAL_SEED sets the first seed,
/// DIVVY_DIFFERENTIAL_REPLAYS how often a shorter list is tried.</para>
/// </summary>
public sealed class DifferentialTests(ITestOutputHelper output)
{
    private const int RequestsOfARound = 5000;
    private const int UsualRequests = 20_000;
    private const int RequestsWithoutLeader = 300;

    /// <summary>The time limit applies only after more than these.</summary>
    private const int LeastRequests = 500;

    /// <summary>Replays, each with servers of its own.</summary>
    private const int ShrinkingAttempts = 150;

    private static readonly TimeSpan usualTime = TimeSpan.FromSeconds(RunLength.Pick(10, 30));

    private readonly SortedDictionary<string, int> outcomes = new(StringComparer.Ordinal);

    [EtcdFact]
    [Trait("Category", "Slow")]
    public async Task RandomRequests_ToStoreAndEtcd_AreAnsweredAlike()
    {
        var (wanted, limit) = (Number("DIVVY_DIFFERENTIAL"), TimeSpan.MaxValue);
        if (wanted is null)
            (wanted, limit) = (UsualRequests, usualTime);
        var seed = Number("DIVVY_DIFFERENTIAL_SEED") ?? 1;
        var clock = Stopwatch.StartNew();
        var asked = 0;
        bool HasTime(int askedInRound) => asked + askedInRound <= LeastRequests || clock.Elapsed < limit;
        for (; asked < wanted && HasTime(0); seed++)
        {
            var requests = Math.Min(RequestsOfARound, wanted.Value - asked);
            asked += await RunRoundAsync(seed, requests, clock, HasTime);
        }

        output.WriteLine($"{asked} requests in {clock.Elapsed.TotalSeconds:F0} s, all answered alike");
        foreach (var (outcome, count) in outcomes)
            output.WriteLine($"{count,7} {outcome}");
        asked.ShouldBeGreaterThan(LeastRequests);
    }

    private async Task<int> RunRoundAsync(int seed, int requests, Stopwatch clock, Func<int, bool> hasTime)
    {
        var generator = new StepGenerator(seed, hasUsers: seed % 2 == 1);
        var history = new List<Step>();
        await using (var pair = await StartAsync(seed))
        {
            string? difference = null;
            while (difference is null && ((history.Count < requests && hasTime(history.Count)) || !generator.IsSettled))
            {
                history.Add(generator.Next(pair.Revision));
                difference = await pair.FindDifferenceAsync(history[^1]);
            }

            if (difference is null)
            {
                // Waiting for timeouts takes nothing from the time of the requests.
                clock.Stop();
                if (seed % 4 == 1)
                    await WaitForTimeoutsAsync(pair, seed);
                clock.Start();
                foreach (var (outcome, count) in pair.Outcomes)
                    outcomes[outcome] = outcomes.GetValueOrDefault(outcome) + count;
                return history.Count;
            }

            output.WriteLine($"seed {seed}, request {history.Count}: {difference}");
        }

        var shortest = await Shrinker.ShrinkAsync(
            history,
            async shorter => await ReplayAsync(seed, shorter) is not null,
            Number("DIVVY_DIFFERENTIAL_REPLAYS") ?? ShrinkingAttempts);
        var last = await ReplayAsync(seed, shortest) ?? "they agree when asked again: the difference is one of timing";
        throw new InvalidOperationException($"seed {seed}: the servers part after\n{string.Join('\n', shortest)}\n{last}");
    }

    private static async Task WaitForTimeoutsAsync(ServerPair pair, int seed)
    {
        (await pair.OutliveLeaseAsync()).ShouldBeNull($"seed {seed}");
        // Of their own, so that they are the same wherever a slow machine has ended the round.
        var generator = new StepGenerator(seed, hasUsers: true);
        List<Step> steps =
            [.. Enumerable.Range(0, RequestsWithoutLeader).Select(_ => generator.NextWithoutLeader(pair.Revision))];
        (await pair.FindDifferencesWithoutLeaderAsync(steps)).ShouldBeEmpty($"seed {seed}, without a leader");
    }

    /// <summary>With shortest leases of 1, 2 and 3 seconds in turn.</summary>
    private static Task<ServerPair> StartAsync(int seed) =>
        ServerPair.StartAsync(electionMs: (seed % 3) switch { 0 => 650, 1 => 700, _ => 1400 });

    private static async Task<string?> ReplayAsync(int seed, IReadOnlyList<Step> steps)
    {
        await using var pair = await StartAsync(seed);
        foreach (var step in steps)
        {
            if (await pair.FindDifferenceAsync(step) is { } difference)
                return difference;
        }

        return null;
    }

    private static int? Number(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : null;
}
