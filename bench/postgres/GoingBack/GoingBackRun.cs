using System.Diagnostics;
using Divvy.TestKit;
using Divvy.TestKit.Databases;

namespace Divvy.PostgresBench.GoingBack;

/// <summary>A bank and a billing service lose writes under load, and change their engine. After each round, the sum
/// of the balances is the same, each period has one identifier, and the table has the states and its own column.</summary>
internal sealed class GoingBackRun(BillingFleet fleet, Losses losses, Postgres table, string charges, HttpClient http)
{
    private const int Subscriptions = 10;
    private const int Clients = 12;
    private const long FirstBalance = 1_000_000_000_000;

    private static readonly string[] plan =
        ["failover", "failover", "dump", "failover", "point in time", "failover", "engine", "snapshot", "engine", "failover"];

    private int transfers;

    public static async Task<int> RunAsync(int rounds)
    {
        await using var parts = new DisposableGroup();
        var table = parts.Own(new Postgres());
        await table.InitializeAsync();
        var charges = parts.Own(new TempDirectory()).Path;
        var fleet = parts.Own(new BillingFleet(table.Connection, charges));
        var losses = parts.Own(new Losses(fleet, parts.Own(new TempDirectory()).Path));
        var run = new GoingBackRun(fleet, losses, table, charges, parts.Own(new HttpClient()));
        try
        {
            await run.PrepareAsync();
            for (var round = 0; round < rounds; round++)
                Console.WriteLine($"{round + 1}. {await run.RunRoundAsync(plan[round % plan.Length])}");
            return 0;
        }
        catch (Exception failure)
        {
            Console.WriteLine($"{fleet.Tails}\n\nFAILED: {failure}");
            return 1;
        }
    }

    private async Task PrepareAsync()
    {
        await table.AskAsync("CREATE TABLE wallets (id text PRIMARY KEY, balance bigint NOT NULL, note text)");
        await losses.StartAsync();
        for (var key = 0; key < BillingNode.Wallets; key++)
            (await http.PostAsync($"{fleet.Urls[0]}/open/{key}?amount={FirstBalance}", null)).EnsureSuccessStatusCode();
        for (var key = 0; key < Subscriptions; key++)
            (await http.PostAsync($"{fleet.Urls[0]}/subscribe/{key}?recurs={key % 2 == 0}", null)).EnsureSuccessStatusCode();
        await Eventually.Until(async () => await table.AskAsync("SELECT count(*) FROM wallets") == $"{BillingNode.Wallets}", "the rows");
        await table.AskAsync("UPDATE wallets SET note = 'kept'");
    }

    private async Task<string> RunRoundAsync(string kind)
    {
        var watch = Stopwatch.StartNew();
        using var stop = new CancellationTokenSource();
        var load = Task.WhenAll(Enumerable.Range(0, Clients).Select(client => TransferAsync(client, stop.Token)));
        await Task.Delay(TimeSpan.FromSeconds(1));
        await (kind switch
        {
            "failover" => losses.FailOverAsync(TimeSpan.FromMilliseconds(Random.Shared.GetItems([20, 300, 3000], 1)[0])),
            "dump" => losses.RestoreDumpAsync(),
            "point in time" => losses.RecoverToATimeAsync(),
            "snapshot" => losses.RestoreSnapshotAsync(),
            _ => losses.ChangeEngineAsync(StopTrafficAsync),
        });
        // The load ends early, because a later transfer would repair a row that the loss has left wrong.
        await StopTrafficAsync();
        var billed = ReadCharges().Distinct().Count();
        await Eventually.Until(() => ReadCharges().Distinct().Count() >= billed + Subscriptions, "further periods");
        string? problem = null;
        await Eventually.Until(async () => (problem = await CompareBalancesAsync()) is null, () => problem!);
        return $"{kind}, {watch.Elapsed.TotalSeconds:F0} s: {transfers} transfers so far, {CheckCharges()}";

        async Task StopTrafficAsync()
        {
            await stop.CancelAsync();
            await load;
        }
    }

    /// <summary>The amounts are random, so that two errors do not cancel each other.</summary>
    private async Task TransferAsync(int client, CancellationToken stop)
    {
        var dice = Random.Shared;
        while (!stop.IsCancellationRequested)
        {
            var query = $"from={dice.Next(BillingNode.Wallets)}&to={dice.Next(BillingNode.Wallets)}&amount={dice.Next(1, 1_000_000)}";
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{fleet.Urls[client % fleet.Urls.Count]}/transfer?{query}");
            if (client % 2 == 0)
                request.Headers.Add("Idempotency-Key", $"{Guid.NewGuid()}");
            try
            {
                using var response = await http.SendAsync(request, CancellationToken.None);
                response.EnsureSuccessStatusCode();
                Interlocked.Increment(ref transfers);
            }
            catch (HttpRequestException)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(200), CancellationToken.None);
            }
        }
    }

    /// <summary>Returns what is wrong, or null.</summary>
    private async Task<string?> CompareBalancesAsync()
    {
        using var response = await http.GetAsync($"{fleet.Urls[0]}/balances");
        if (!response.IsSuccessStatusCode)
            return $"the balances, but got {await response.Content.ReadAsStringAsync()}";
        var balances = (await response.Content.ReadFromJsonAsync<long[]>())!;
        var difference = balances.Sum() - (BillingNode.Wallets * FirstBalance);
        if (difference != 0)
            return $"the same sum, but it differs by {difference}";
        var rows = await table.AskAsync("SELECT string_agg(balance || ' ' || note, ',' ORDER BY id::int) FROM wallets");
        var states = string.Join(',', balances.Select(balance => $"{balance} kept"));
        return rows == states ? null : $"the rows {states}, but the table has {rows}";
    }

    private List<(string Period, string Id)> ReadCharges() =>
        [.. Directory.EnumerateFiles(charges).Select(file => Path.GetFileName(file).Split(' ')).Select(words => (words[0], words[1]))];

    private string CheckCharges()
    {
        var attempts = ReadCharges();
        var distinct = attempts.Distinct().ToList();
        var groups = distinct.GroupBy(charge => charge.Period).Concat(distinct.GroupBy(charge => charge.Id));
        if (groups.FirstOrDefault(same => same.Count() > 1) is { } wrong)
            throw new InvalidDataException($"Periods and identifiers do not match: {string.Join(", ", wrong)}");
        return $"{distinct.Count} periods, {attempts.Count - distinct.Count} repeats under the same identifier";
    }
}
