using System.Globalization;
using Divvy.Client.Calls;
using Divvy.Client.Http;
using Divvy.Core.Identity;
using Divvy.Simulation.Network;
using Divvy.Simulation.Runs;
using Divvy.Simulation.World;
using static Divvy.Simulation.Distribution.CallMessages;

namespace Divvy.Simulation.Distribution;

/// <summary>A caller with a router: one request after the other, each with a deadline.</summary>
internal sealed class CallerNode : RoutingNode
{
    private const int Keys = 10_000;

    private readonly SimUpgradeHandler upgrades;
    private readonly ShardCaller caller;
    private readonly DistributionSettings settings;
    private readonly RequestBook book;
    private readonly Func<SimRandom, ShardId?> interest;

    /// <param name="process">Where it runs.</param>
    /// <param name="network">What it reaches others by.</param>
    /// <param name="servers">The servers.</param>
    /// <param name="settings">What the run is like.</param>
    /// <param name="interest">Which shard it asks for next; null: it has no preference.</param>
    /// <param name="book">Is told what becomes of its requests.</param>
    /// <param name="report">Where its failures go.</param>
    public CallerNode(
        SimProcess process,
        SimNetwork network,
        IReadOnlyList<string> servers,
        DistributionSettings settings,
        Func<SimRandom, ShardId?> interest,
        RequestBook book,
        RunReport report)
        : base(process, network, servers, book, report)
    {
        this.interest = interest;
        this.settings = settings;
        this.book = book;
        upgrades = new SimUpgradeHandler(network, process);
        caller = NewCaller(new ShardCallOptions().Deadline);
    }

    public ShardCaller NewCaller(TimeSpan deadline) =>
        new(Router, new ShardCallOptions { HttpHandler = upgrades, Deadline = deadline });

    protected override async Task WorkAsync()
    {
        await Router.WaitForTableAsync().ConfigureAwait(false);
        while (!IsStopping)
        {
            await Task.Delay(Random.Exponential(settings.Thinking), Process.Clock).ConfigureAwait(false);
            if (!IsStopping)
                await CallAsync().ConfigureAwait(false);
        }
    }

    private Task CallAsync()
    {
        var shard = interest(Random);
        var key = shard?.Value
            ?? (Random.Chance(settings.Hot) ? "hot" : Random.Below(Keys).ToString(CultureInfo.InvariantCulture));
        var changes = Random.Chance(0.3);
        if (!settings.HasCalls || Random.Chance(0.5))
            return RequestAsync(changes ? HttpMethod.Post : HttpMethod.Get, key, shard);
        var number = book.Calls.Begin();
        return changes
            ? CallAsync(number, new Change(number), key, shard)
            : CallAsync(number, new Look(number), key, shard);
    }

    private async Task CallAsync<TRequest>(long number, TRequest request, string key, ShardId? shard)
    {
        var record = book.Begin(Name, typeof(TRequest).Name, key, shard ?? Router.Find(key)?.Shard);
        try
        {
            var done = shard is { } named
                ? await caller.CallShardAsync<TRequest, Done>(named, request).ConfigureAwait(false)
                : await caller.CallAsync<TRequest, Done>(key, request).ConfigureAwait(false);
            book.Calls.Answered(number, done);
            book.Answered(record, new ShardId(done.Shard), new Generation(done.Generation));
        }
        catch (ShardCallException failure)
        {
            if (!failure.MayHaveRun)
                book.Calls.HasNotRun(number);
            book.Failed(record, failure.Message);
        }
    }

    private async Task RequestAsync(HttpMethod method, string key, ShardId? shard)
    {
        using var request = new HttpRequestMessage(method, "http://shards/work");
        _ = shard is { } named ? request.SetShard(named) : request.SetShardKey(key);
        var record = book.Begin(Name, method.Method, key, shard ?? Router.Find(key)?.Shard);
        try
        {
            using var response = await Http.SendAsync(request, CancellationToken.None).ConfigureAwait(false);
            book.Answered(record, response);
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            book.Failed(record, failure.Message);
        }
    }
}
