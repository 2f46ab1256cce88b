using Divvy.Client.Http;
using Divvy.Lab.Load.Pacing;

namespace Divvy.Lab.Load;

/// <summary>Sends requests for keys in an <see cref="OpenLoop"/> and records what became of each.</summary>
internal sealed class LoadRunner(
    LoadSettings settings, HttpClient client, Func<string, string?> shardOf, LoadRecorder recorder, TimeProvider time)
{
    private const int MaxCauseLength = 400;
    private const string TimedOut = "timeout";
    private const string MissedDeadline = "no response in time";

    private readonly RequestSchedule schedule = new(settings.RequestsPerSecond, settings.Duration);
    private readonly Random dice = new(settings.Seed);

    public long Total => schedule.Total;

    /// <summary>Says where a key is, for the report of a failure.</summary>
    public Func<string, string>? Whereabouts { get; init; }

    /// <summary>Whether a kind of failure means that the request has run out of time.</summary>
    public static bool IsLate(string kind) => kind is TimedOut or MissedDeadline;

    /// <summary>Runs to the end of the schedule or until told to stop, waits for what is under way, and returns the
    /// time it took.</summary>
    public async Task<TimeSpan> RunAsync(CancellationToken stop)
    {
        var loop = new OpenLoop(time);
        await loop.RunAsync(schedule, due => SendAsync(loop, due, $"key-{dice.Next(settings.Keys)}"), stop);
        return await loop.DrainAsync();
    }

    private async Task SendAsync(OpenLoop loop, TimeSpan due, string key)
    {
        var sent = loop.Elapsed;
        var (failure, shard, generation) = await AskAsync(key);
        recorder.Record(new LoadSample(due, sent, loop.Elapsed, failure, shard ?? shardOf(key), generation));
    }

    private async Task<(string? Failure, string? Shard, long Generation)> AskAsync(string key)
    {
        using var limit = new CancellationTokenSource(settings.Timeout, time);
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"echo/{key}")
                .SetShardKey(key).SetShardDeadline(settings.Timeout);
            using var response = await client.SendAsync(request, limit.Token);
            if (!response.IsSuccessStatusCode)
            {
                var body = await response.Content.ReadAsStringAsync(limit.Token);
                return Failed($"http {(int)response.StatusCode}", $"GET /echo/{key}: {response.ReasonPhrase} {body}");
            }
            return (null, Header(response, ShardHeaders.Shard), Generation(response));
        }
        catch (OperationCanceledException)
        {
            return Failed(TimedOut, $"no response within {settings.Timeout.TotalSeconds} s");
        }
        catch (HttpRequestException failure)
        {
            return Failed(Kind(failure), failure.Message);
        }
        catch (Exception failure)
        {
            // Whatever it is, the request was not answered: a report must not say that none failed.
            return Failed($"unexpected: {failure.GetType().Name}", failure.Message);
        }

        (string, string?, long) Failed(string kind, string cause)
        {
            cause = cause[..Math.Min(cause.Length, MaxCauseLength)].TrimEnd(' ', '.');
            recorder.Explain(kind, Whereabouts is null ? cause : $"{cause}; {Whereabouts(key)}");
            return (kind, null, 0);
        }
    }

    private static string Kind(HttpRequestException failure) =>
        failure.HttpRequestError == HttpRequestError.Unknown
            ? MissedDeadline
            : $"connection: {failure.HttpRequestError}";

    private static long Generation(HttpResponseMessage response) =>
        long.TryParse(Header(response, ShardHeaders.Generation), out var value) ? value : 0;

    private static string? Header(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out var values) ? values.FirstOrDefault() : null;
}
