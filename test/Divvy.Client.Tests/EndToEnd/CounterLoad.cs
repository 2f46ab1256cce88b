using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Divvy.Client.Calls;
using Divvy.Client.Http;

namespace Divvy.Client.Tests.EndToEnd;

/// <summary>Increments counters until it is stopped, each counter by one caller, and checks every answer: it must be one more
/// than the last.</summary>
internal sealed class CounterLoad
{
    private readonly ConcurrentQueue<string> failures = [];
    private readonly CancellationTokenSource stopping = new();
    private readonly Func<string, Task<string>> increment;
    private readonly Task running;
    private int answered;

    public CounterLoad(HttpClient client)
        : this(callers: 6, key => PostAsync(client, key))
    {
    }

    /// <param name="callers">How many increment at once, without a pause.</param>
    /// <param name="increment">Increments the counter of a key and returns the answer.</param>
    /// <param name="keysPerCaller">How many counters each takes in turn.</param>
    public CounterLoad(int callers, Func<string, Task<string>> increment, int keysPerCaller = 12)
    {
        this.increment = increment;
        running = Task.WhenAll(Enumerable.Range(0, callers).Select(caller => Task.Run(() =>
            CallAsync([.. Enumerable.Range(0, keysPerCaller).Select(key => $"caller-{caller}-key-{key}")], interval: null))));
    }

    /// <param name="client">Sends them.</param>
    /// <param name="keys">The counters; each has a caller of its own.</param>
    /// <param name="interval">Between two increments of one counter.</param>
    public CounterLoad(HttpClient client, IEnumerable<string> keys, TimeSpan interval)
    {
        increment = key => PostAsync(client, key);
        running = Task.WhenAll(keys.Select(key => Task.Run(() => CallAsync([key], interval))));
    }

    public int Answered => Volatile.Read(ref answered);

    /// <summary>The body of a response, with the status if that is a failure.</summary>
    public static async Task<string> AnswerOfAsync(Task<HttpResponseMessage> sending)
    {
        using var response = await sending;
        var body = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? body : $"{(int)response.StatusCode} {body}";
    }

    /// <summary>Stops, and tells what went wrong.</summary>
    public async Task<IReadOnlyCollection<string>> StopAsync()
    {
        await stopping.CancelAsync();
        await running;
        return failures;
    }

    private static async Task<string> PostAsync(HttpClient client, string key)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://shards/count/{key}").SetShardKey(key);
        return await AnswerOfAsync(client.SendAsync(request));
    }

    private async Task CallAsync(string[] keys, TimeSpan? interval)
    {
        using var timer = interval is { } period ? new PeriodicTimer(period) : null;
        var counts = new long[keys.Length];
        for (var i = 0; !stopping.IsCancellationRequested; i = (i + 1) % keys.Length)
        {
            var start = Stopwatch.GetTimestamp();
            try
            {
                var answer = await increment(keys[i]);
                if (answer != (++counts[i]).ToString(CultureInfo.InvariantCulture))
                    failures.Enqueue($"{keys[i]}: expected {counts[i]}, got {answer}");
            }
            catch (Exception failure) when (failure is HttpRequestException or ShardCallException)
            {
                failures.Enqueue($"{keys[i]}: {failure.Message} after {Stopwatch.GetElapsedTime(start)}");
            }
            Interlocked.Increment(ref answered);
            if (timer is null)
                await Task.Yield();
            else
                await timer.WaitForNextTickAsync(stopping.Token).AsTask().ContinueWith(_ => { }, TaskScheduler.Default);
        }
    }
}
