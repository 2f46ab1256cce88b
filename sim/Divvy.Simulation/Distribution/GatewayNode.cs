using System.Globalization;
using Divvy.Client.Http;
using Divvy.Core.Keys;
using Divvy.Gateway.Caching;
using Divvy.Gateway.Copies;
using Divvy.Simulation.Network;
using Divvy.Simulation.Runs;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Distribution;

/// <summary>A gateway's cache before real instances, and callers who read and write a few keys through it and past
/// it.</summary>
internal sealed class GatewayNode : RoutingNode
{
    private const int Callers = 6;
    private const int Keys = 4;
    private const double Writes = 0.2;

    /// <summary>Share of writes that the cache does not hear of.</summary>
    private const double Past = 0.3;

    /// <summary>Long against all else that happens: what is old is old for long.</summary>
    private static readonly TimeSpan timeToLive = TimeSpan.FromSeconds(30);

    private readonly ReadCache<string, string> cache;
    private readonly WriteGuard writes;
    private readonly CopyAgent copies;
    private readonly DistributionSettings settings;
    private readonly RequestBook requests;
    private readonly ValueBook values;
    private readonly bool[] isWritten = new bool[Keys];

    public GatewayNode(
        SimProcess process,
        SimNetwork network,
        IReadOnlyList<string> servers,
        DistributionSettings settings,
        RequestBook requests,
        ValueBook values,
        RunReport report)
        : base(process, network, servers, requests, report)
    {
        (this.settings, this.requests, this.values) = (settings, requests, values);
        var fence = new WriteFence();
        cache = new ReadCache<string, string>(fence, 100, 10_000, process.Clock, ProcessRandom.Of(process));
        copies = new CopyAgent(
            Router,
            new HttpMessageInvoker(new SimHttpHandler(network, process, TimeSpan.FromSeconds(2))),
            fence.Pass, process.Clock, ProcessRandom.Of(process));
        writes = new WriteGuard(fence, new ShardRoutingOptions().Deadline, process.Clock);
    }

    protected override Task WorkAsync() => Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => CallAsync()));

    private async Task CallAsync()
    {
        await Router.WaitForTableAsync().ConfigureAwait(false);
        while (!IsStopping)
        {
            await Task.Delay(Random.Exponential(settings.Thinking), Process.Clock).ConfigureAwait(false);
            var number = Random.Below(Keys);
            var isWrite = Random.Chance(Writes) && !isWritten[number];
            if (IsStopping)
                return;
            if (isWrite)
                await WriteAsync(number).ConfigureAwait(false);
            else
                await ReadAsync($"value-{number}").ConfigureAwait(false);
        }
    }

    private async Task ReadAsync(string key)
    {
        var hash = KeyHash.Of(key);
        if (Router.Table.Find(hash) is not { } route)
            return;
        var floor = values.Floor(key);
        var owner = OwnerMark.Of(route);
        if (cache.Find(key, hash, owner) is { } known)
        {
            values.Read(Name, key, floor, Number(known), fromMemory: true);
            return;
        }
        var request = new ReadRequest<string, string>(key, hash, owner, _ => LoadAsync(key, route.Address));
        var read = await cache.ReadAsync(request, CancellationToken.None).ConfigureAwait(false);
        if (read.Value is { } value)
            values.Read(Name, key, floor, Number(value), fromMemory: read.Outcome == ReadOutcome.Hit);
    }

    private async Task<LoadedValue<string>> LoadAsync(string key, string? address)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://shards/{key}");
        await copies.AskAsync(request, address, timeToLive).ConfigureAwait(false);
        CopyGrant grant = default;
        var text = await SendAsync(request, key, response => grant = copies.Read(response, address))
            .ConfigureAwait(false);
        return text is null
            ? new LoadedValue<string>(null, 0, TimeSpan.Zero) { Failure = new HttpRequestException(key) }
            : new LoadedValue<string>(text, 1, grant.MayKeep ? timeToLive : TimeSpan.Zero)
            {
                Lease = grant.Lease,
                IsUnlent = !grant.MayKeep,
            };
    }

    private async Task WriteAsync(int number)
    {
        var key = $"value-{number}";
        var value = values.Next(key);
        isWritten[number] = true;
        if (Random.Chance(Past))
            await StoreAsync(null).ConfigureAwait(false);
        else
            await writes.RunAsync(KeyHash.Of(key), () => StoreAsync(copies.Name)).ConfigureAwait(false);
        isWritten[number] = false;

        async Task<bool> StoreAsync(string? gateway)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"http://shards/{key}");
            request.Headers.Add(InstanceNode.ValueHeader, value.ToString(CultureInfo.InvariantCulture));
            if (gateway is not null)
                request.Headers.Add(CopyProtocol.Header, gateway);
            var answer = await SendAsync(request, key).ConfigureAwait(false);
            if (answer is not null)
                values.Acknowledged(key, value);
            return answer is not null;
        }
    }

    /// <summary>What the owner says; null: nothing that counts.</summary>
    private async Task<string?> SendAsync(
        HttpRequestMessage request, string key, Action<HttpResponseMessage>? answered = null)
    {
        request.SetShardKey(key);
        var record = requests.Begin(Name, request.Method.Method, key, Router.Find(key)?.Shard);
        try
        {
            using var response = await Http.SendAsync(request, CancellationToken.None).ConfigureAwait(false);
            requests.Answered(record, response);
            answered?.Invoke(response);
            return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync().ConfigureAwait(false) : null;
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            requests.Failed(record, failure.Message);
            return null;
        }
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
