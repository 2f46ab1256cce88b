using System.Net.Http.Json;
using System.Text.Json;
using Divvy.Commands.Output;

namespace Divvy.Lab.Load.Profiles;

/// <summary>Sends the requests of a profile to a gateway on an open-loop schedule: each is due at its time, whatever
/// became of those before it.</summary>
internal sealed class ProfileRunner(
    LoadProfile profile, HttpClient client, TimeSpan duration, ProfileRecorder recorder, TimeProvider time)
{
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(1);

    private readonly SemaphoreSlim places = new(LoadSettings.MaxInFlight, LoadSettings.MaxInFlight);
    private long start;

    public long Total => profile.Streams.Sum(stream => new RequestSchedule(stream.PerSecond, duration).Total);

    /// <summary>Looks whether somebody is there, and turns the gateway's cache on if the profile says so.
    /// <exception cref="CommandException">Nobody is, or it does not.</exception></summary>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        try
        {
            using var health = await client.GetAsync("/health", cancellationToken);
            if (!profile.TurnsCacheOn)
                return;
            using var answer = await client.PostAsJsonAsync(
                "/admin/cache", new { enabled = true, ttl_seconds = 60 }, cancellationToken);
            if (!answer.IsSuccessStatusCode)
                throw new CommandException(
                    ExitCode.Failed,
                    $"{client.BaseAddress} returned {(int)answer.StatusCode} when told to turn its cache on");
        }
        catch (HttpRequestException failure)
        {
            throw new CommandException(
                ExitCode.Unreachable,
                $"no response from {client.BaseAddress}: {failure.Message}. Start the lab with"
                    + " 'divvy lab hot-partition up', or specify its gateway with --target.",
                failure);
        }
    }

    /// <summary>Runs to the end of the schedule or until told to stop, waits for what is under way, and returns the
    /// time it took.</summary>
    public async Task<TimeSpan> RunAsync(CancellationToken stop)
    {
        start = time.GetTimestamp();
        await Task.WhenAll(profile.Streams.Select((_, number) => RunStreamAsync(number, stop)));
        for (var place = 0; place < LoadSettings.MaxInFlight; place++)
            await places.WaitAsync(CancellationToken.None);
        return time.GetElapsedTime(start);
    }

    private async Task RunStreamAsync(int number, CancellationToken stop)
    {
        var stream = profile.Streams[number];
        var schedule = new RequestSchedule(stream.PerSecond, duration);
        // Two runs ask for the same.
        var dice = new Random(number);
        var next = 0L;
        while (next < schedule.Total && !stop.IsCancellationRequested)
        {
            for (var due = schedule.DueBy(time.GetElapsedTime(start)); next < due; next++)
            {
                await places.WaitAsync(CancellationToken.None);
                _ = SendAsync(number, stream.Choose(dice), schedule.DueAt(next));
            }
            await Task.Delay(Pace, time, CancellationToken.None);
        }
    }

    // Owns its place and records every outcome; nothing comes out of it.
    private async Task SendAsync(int stream, string key, TimeSpan due)
    {
        try
        {
            var (isOk, isHit) = await AskAsync(key);
            recorder.Record(new ProfileSample(stream, key, due, time.GetElapsedTime(start) - due, isOk, isHit));
        }
        finally
        {
            places.Release();
        }
    }

    private async Task<(bool IsOk, bool IsHit)> AskAsync(string key)
    {
        try
        {
            using var response = await client.GetAsync($"/data/{Uri.EscapeDataString(key)}");
            if (!response.IsSuccessStatusCode)
                return Failed($"http {(int)response.StatusCode} {response.ReasonPhrase}");
            var answer = await response.Content.ReadFromJsonAsync<JsonElement>();
            return (true, answer.TryGetProperty("cache_hit", out var hit) && hit.ValueKind == JsonValueKind.True);
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException or JsonException)
        {
            return Failed(failure switch
            {
                OperationCanceledException => $"no response within {client.Timeout.TotalSeconds} s",
                JsonException => "a response that is not JSON",
                _ => failure.GetBaseException().Message,
            });
        }

        (bool, bool) Failed(string cause)
        {
            recorder.Explain(cause);
            return (false, false);
        }
    }
}
