using System.Collections.Concurrent;
using System.Diagnostics;

namespace Shop;

/// <summary>Sends requests with new idempotency keys to one entity at a fixed rate, and a fiftieth as many without a key
/// to other entities.</summary>
internal static class KeyedLoad
{
    private const int MaxInFlight = 768;

    public static async Task RunAsync(int rate, int seconds, string[] urls)
    {
        using var client = new HttpClient();
        using var inFlight = new SemaphoreSlim(MaxInFlight);
        var results = new ConcurrentQueue<(string Kind, double Ms)>();
        var watch = Stopwatch.StartNew();
        for (var sent = 0; sent < rate * seconds; sent++)
        {
            while (watch.Elapsed.TotalSeconds * rate < sent)
                await Task.Delay(5);
            if (sent > 0 && sent % (rate * 60) == 0)
                Console.WriteLine($"{sent} sent after {watch.Elapsed.TotalSeconds:0} s");
            await inFlight.WaitAsync();
            _ = SendAsync("keyed", "hot", sent);
            if (sent % 50 != 0)
                continue;
            await inFlight.WaitAsync();
            _ = SendAsync("other", $"other-{sent % 50_000}", sent);
        }

        for (var ended = 0; ended < MaxInFlight; ended++)
            await inFlight.WaitAsync();
        Console.WriteLine($"{rate * seconds / watch.Elapsed.TotalSeconds:0} keyed requests a second for {watch.Elapsed.TotalSeconds:0} s");
        foreach (var kind in results.GroupBy(one => one.Kind, one => one.Ms).OrderBy(kind => kind.Key))
        {
            double[] ms = [.. kind.Order()];
            Console.WriteLine($"{kind.Key}: {ms.Length}, median {ms[ms.Length / 2]:0} ms, p99 {ms[ms.Length * 99 / 100]:0} ms");
        }

        async Task SendAsync(string kind, string key, int number)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{urls[number % urls.Length]}/counters/{key}");
            if (kind == "keyed")
                request.Headers.Add("Idempotency-Key", Guid.NewGuid().ToString());
            var start = watch.Elapsed;
            try
            {
                using var response = await client.SendAsync(request);
                results.Enqueue(($"{kind} {(int)response.StatusCode}", (watch.Elapsed - start).TotalMilliseconds));
            }
            catch (HttpRequestException failure)
            {
                results.Enqueue(($"{kind} {failure.HttpRequestError}", 0));
            }

            inFlight.Release();
        }
    }
}
