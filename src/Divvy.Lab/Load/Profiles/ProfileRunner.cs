using System.Text.Json;
using Divvy.Commands.Output;
using Divvy.Lab.Load.Pacing;

namespace Divvy.Lab.Load.Profiles;

/// <summary>Sends the requests of a profile to a gateway on an open-loop schedule: each is due at its time, whatever
/// became of those before it.</summary>
internal sealed class ProfileRunner(
    LoadProfile profile, HttpClient client, TimeSpan duration, ProfileRecorder recorder, TimeProvider time)
{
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
        var loop = new OpenLoop(time);
        await Task.WhenAll(profile.Streams.Select((stream, number) =>
        {
            // Two runs ask for the same.
            var dice = new Random(number);
            var schedule = new RequestSchedule(stream.PerSecond, duration);
            return loop.RunAsync(schedule, due => SendAsync(loop, number, stream.Choose(dice), due), stop);
        }));
        return await loop.DrainAsync();
    }

    private async Task SendAsync(OpenLoop loop, int stream, string key, TimeSpan due)
    {
        var (isOk, isHit) = await AskAsync(key);
        recorder.Record(new ProfileSample(stream, key, due, loop.Elapsed - due, isOk, isHit));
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
