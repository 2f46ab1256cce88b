using System.Collections.Concurrent;
using System.Diagnostics;

namespace Divvy.PostgresBench;

/// <summary>Sends transfers with idempotency keys to <see cref="BankNode"/>s. Each sends a message and sets a timer. The
/// amounts are random, so anything that is lost or repeated shows in a sum.</summary>
internal sealed class TransferLoad(HttpClient http, string[] urls)
{
    private const int Accounts = 1000;
    private const int Callers = 16;

    private readonly long[] sent = new long[Accounts];
    private readonly long[] received = new long[Accounts];

    /// <summary>What the load balancer has.</summary>
    public string[] Urls { get; set; } = urls;

    public ConcurrentQueue<TimeSpan> Durations { get; } = [];

    /// <summary>Each failed attempt, with the node that its request went to first. The retries of a request that a kill has
    /// interrupted get 409 until the lease on its record ends.</summary>
    public ConcurrentQueue<(string Url, string Error)> Failures { get; } = [];

    public Task RunAsync(CancellationToken stop) =>
        Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => CallAsync(new Random(caller), stop)));

    public async Task<int> CountWrongAccountsAsync()
    {
        var wrong = 0;
        for (var account = 0; account < Accounts; account++)
        {
            var book = await http.GetFromJsonAsync<Account.Book>($"{Urls[0]}/accounts/{account}");
            if (book!.Balance != received[account] - sent[account] || book.Rung != sent[account] || book.Early > 0)
                wrong++;
        }

        return wrong;
    }

    private async Task CallAsync(Random dice, CancellationToken stop)
    {
        List<(string Path, Guid Key)> done = [];
        while (!stop.IsCancellationRequested)
        {
            var from = dice.Next(Accounts);
            var to = dice.Next(Accounts);
            var amount = dice.Next(1, 1_000_000);
            Interlocked.Add(ref sent[from], amount);
            Interlocked.Add(ref received[to], amount);
            done.Add(($"/accounts/{from}?to={to}&amount={amount}", Guid.NewGuid()));
            await SendAsync(done[^1], dice);
            // A repeat must find its record, also in a shard that has been split since.
            await SendAsync(done[dice.Next(done.Count)], dice);
            await Task.Delay(20, CancellationToken.None);
        }
    }

    private async Task SendAsync((string Path, Guid Key) transfer, Random dice)
    {
        string? firstUrl = null;
        for (var start = Stopwatch.GetTimestamp(); ; await Task.Delay(200))
        {
            var url = dice.GetItems(Urls, 1)[0];
            firstUrl ??= url;
            using var request = new HttpRequestMessage(HttpMethod.Post, url + transfer.Path);
            request.Headers.Add("Idempotency-Key", $"{transfer.Key}");
            try
            {
                using var response = await http.SendAsync(request);
                if (response.IsSuccessStatusCode)
                {
                    Durations.Enqueue(Stopwatch.GetElapsedTime(start));
                    return;
                }

                Failures.Enqueue((firstUrl, $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}"));
            }
            catch (HttpRequestException failure)
            {
                Failures.Enqueue((firstUrl, failure.Message));
            }
        }
    }
}
