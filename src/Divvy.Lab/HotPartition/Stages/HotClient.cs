using System.Text.Json;
using Divvy.Commands.Output;
using Divvy.Lab.HotPartition.Shards;
using Divvy.Lab.Load.Profiles;

namespace Divvy.Lab.HotPartition.Stages;

/// <summary>Asks the lab's gateway and its shards what people ask them with curl.</summary>
internal sealed class HotClient(HotSettings settings, Uri? gateway = null) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly HttpClient http = ProfileLoad.ClientOf(gateway ?? settings.Gateway, Timeout);

    /// <summary>The gateway's answer.</summary>
    public Task<JsonElement> GetAsync(string path, CancellationToken cancellationToken) =>
        SendAsync<JsonElement>(HttpMethod.Get, new Uri(http.BaseAddress!, path), null, cancellationToken);

    public Task<JsonElement> PostAsync(string path, object? body, CancellationToken cancellationToken) =>
        SendAsync<JsonElement>(HttpMethod.Post, new Uri(http.BaseAddress!, path), body, cancellationToken);

    public Task SetCacheAsync(bool isOn, CancellationToken cancellationToken) =>
        PostAsync("/admin/cache", new { enabled = isOn, ttl_seconds = 60 }, cancellationToken);

    public async Task<bool> IsAnsweredAsync(string key, CancellationToken cancellationToken)
    {
        using var answer = await http.GetAsync($"/data/{Uri.EscapeDataString(key)}", cancellationToken);
        return answer.IsSuccessStatusCode;
    }

    /// <summary>The statistics of all shards, in their order.</summary>
    public Task<ShardStats[]> StatsAsync(CancellationToken cancellationToken) => Task.WhenAll(
        Enumerable.Range(0, HotSettings.Shards).Select(number => SendAsync<ShardStats>(
            HttpMethod.Get, new Uri(settings.Shard(number), "/stats"), null, cancellationToken)));

    /// <summary>Sets the counts of the gateway and of all shards back.</summary>
    public async Task ResetAsync(CancellationToken cancellationToken)
    {
        await PostAsync("/admin/reset", null, cancellationToken);
        for (var number = 0; number < HotSettings.Shards; number++)
        {
            await SendAsync<JsonElement>(
                HttpMethod.Post, new Uri(settings.Shard(number), "/admin/reset"), null, cancellationToken);
        }
    }

    public void Dispose() => http.Dispose();

    private async Task<T> SendAsync<T>(HttpMethod method, Uri target, object? body, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, target);
        if (body is not null)
            request.Content = JsonContent.Create(body);
        try
        {
            using var answer = await http.SendAsync(request, cancellationToken);
            if (!answer.IsSuccessStatusCode)
                throw new CommandException(ExitCode.Failed, $"{method} {target} returned {(int)answer.StatusCode}");
            return (await answer.Content.ReadFromJsonAsync<T>(DataShardJson.Default.Options, cancellationToken))!;
        }
        catch (Exception failure) when (failure is HttpRequestException or JsonException)
        {
            throw new CommandException(ExitCode.Failed, $"{method} {target} failed: {failure.Message}", failure);
        }
    }
}
