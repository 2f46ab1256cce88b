using Divvy.Client.Servers;
using Divvy.Gateway.Heat;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Microsoft.Extensions.Hosting;

namespace Divvy.Gateway;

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
        var (settings, keys, rates, before) = (gateway.Cache, gateway.Heat.Keys, gateway.Heat.Rates, counted);
        counted = keys.ToDictionary(key => key.Verdict.Key, key => (key.Reads + key.Writes, key.Loads + key.Writes));
        return new GatewayReport
        {
            Namespace = gateway.Router.Namespace,
            Gateway = name,
            Cache = settings.ModeName,
            Answers = gateway.CacheCount,
            Demand = Math.Round(rates.Sum(rate => rate.Value.Demand), 1),
            Load = Math.Round(rates.Sum(rate => rate.Value.Load), 1),
            HotKeys =
            {
                keys.Take(MaxKeys).Select(key => Report(key, settings, before.GetValueOrDefault(key.Verdict.Key))),
            },
        };
    }

    private HotKeyReport Report(HotKey key, CacheSettings settings, (long Asked, long Sent) before)
    {
        var (verdict, mitigation) = (key.Verdict, HotKeyMitigation.Of(key, gateway, settings));
        var (perSecond, now) = (Math.Round(verdict.PerSecond, 1), counted.GetValueOrDefault(verdict.Key));
        return new HotKeyReport
        {
            Key = verdict.Key.Length > MaxKeyLength ? verdict.Key[..MaxKeyLength] + "..." : verdict.Key,
            Shard = verdict.Shard,
            PerSecond = perSecond,
            Reason = mitigation.Reason,
            Mitigation = mitigation.Kind,
            PredictedLoad = mitigation.PredictedLoad,
            // Since the last report, so that the effect of a switch shows at once.
            MeasuredLoad = now.Asked > before.Asked
                ? Math.Round(perSecond * Math.Max(0, now.Sent - before.Sent) / (now.Asked - before.Asked), 1)
                : mitigation.MeasuredLoad,
        };
    }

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
