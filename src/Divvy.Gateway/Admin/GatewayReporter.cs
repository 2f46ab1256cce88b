using Divvy.Client.Servers;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Microsoft.Extensions.Hosting;

namespace Divvy.Gateway.Admin;

/// <summary>Tells a server what is hot, for the console, and obeys the switches that it answers with. A switch counts
/// when it changes, so the gateway's own endpoints have the last word until then.</summary>
internal sealed class GatewayReporter(ShardGateway gateway) : BackgroundService
{
    private const int MaxKeys = 32;
    private const int MaxKeyLength = 1_024;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly RpcCallOptions Call = new() { Timeout = TimeSpan.FromSeconds(5) };

    private readonly string name = $"{Environment.MachineName}-{Random.Shared.GetHexString(4, lowercase: true)}";
    private readonly CacheMode ownMode = gateway.Cache.Mode;
    private GatewaySwitches obeyed = new();
    private Dictionary<string, (long Asked, long Sent)> counted = [];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var servers = gateway.Router.Servers;
        var rotation = new ServerRotation(servers, _ => TimeSpan.Zero, Random.Shared.Next(servers.Count));
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                var asked = rotation.Current.UnaryAsync(ShardingMethods.ReportGateway, Report(), Call, stoppingToken);
                Obey(await asked.ConfigureAwait(false));
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                // A server is away, which the router logs, or too old to know the method. No report stops the host.
                rotation.MoveOn();
            }
            await Task.Delay(Interval, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private GatewayReport Report()
    {
        var view = GatewayViews.Of(gateway);
        var before = counted;
        counted = gateway.Heat.Keys
            .ToDictionary(key => key.Verdict.Key, key => (key.Reads + key.Writes, key.Loads + key.Writes));
        return new GatewayReport
        {
            Namespace = view.Namespace,
            Gateway = name,
            Cache = view.Cache.Mode,
            Answers = view.Cache.Answers,
            Demand = Math.Round(view.Shards.Sum(shard => shard.Demand), 1),
            Load = Math.Round(view.Shards.Sum(shard => shard.Load), 1),
            HotKeys =
            {
                view.HotKeys.Take(MaxKeys).Select(key => new HotKeyReport
                {
                    Key = key.Key.Length > MaxKeyLength ? key.Key[..MaxKeyLength] + "..." : key.Key,
                    Shard = key.Shard,
                    PerSecond = key.PerSecond,
                    Reason = key.Reason,
                    Mitigation = key.Mitigation,
                    PredictedLoad = key.PredictedLoad,
                    MeasuredLoad = LoadOf(key, before.GetValueOrDefault(key.Key)),
                }),
            },
        };
    }

    /// <summary>Since the last report, so that the effect of a switch shows at once.</summary>
    private double LoadOf(HotKeyView key, (long Asked, long Sent) before) =>
        counted.GetValueOrDefault(key.Key) is var now && now.Asked > before.Asked
            ? Math.Round(key.PerSecond * Math.Max(0, now.Sent - before.Sent) / (now.Asked - before.Asked), 1)
            : key.MeasuredLoad;

    private void Obey(GatewaySwitches switches)
    {
        if (switches.Cache != obeyed.Cache)
        {
            var mode = Enum.TryParse<CacheMode>(switches.Cache, ignoreCase: true, out var said) ? said : ownMode;
            gateway.Cache = gateway.Cache with { Mode = mode };
        }
        foreach (var key in switches.UncooledKeys.Except(obeyed.UncooledKeys))
            gateway.Heat.SetCooling(key, isWanted: false);
        foreach (var key in obeyed.UncooledKeys.Except(switches.UncooledKeys))
            gateway.Heat.SetCooling(key, isWanted: true);
        obeyed = switches;
    }
}
