using Divvy.Gateway.Heat;

namespace Divvy.Gateway.Admin;

/// <summary>Shows a gateway to people.</summary>
internal static class GatewayViews
{
    public static GatewayView Of(ShardGateway gateway)
    {
        var settings = gateway.Cache;
        var rates = gateway.Heat.Rates;
        var table = gateway.Router.Table;
        return new GatewayView(
            gateway.Router.Namespace,
            new CacheView(
                settings.ModeName, settings.TimeToLive.TotalSeconds, gateway.CacheCount, gateway.CacheBytes),
            [.. gateway.Heat.Keys.Select(key => Of(key, gateway, settings))],
            [.. from rate in rates
                orderby rate.Value.Demand descending, rate.Key.Value
                select new ShardTrafficView(
                    rate.Key.Value, table.Find(rate.Key)?.Owner?.Instance.Value, Round(rate.Value.Demand),
                    Round(rate.Value.Load))]);
    }

    private static HotKeyView Of(HotKey key, ShardGateway gateway, CacheSettings settings)
    {
        var (verdict, mitigation) = (key.Verdict, HotKeyMitigation.Of(key, gateway, settings));
        return new HotKeyView(
            verdict.Key, verdict.Shard, Round(verdict.PerSecond), Math.Round(verdict.Share, 3), mitigation.Reason,
            key.Since, mitigation.Kind, mitigation.PredictedLoad, mitigation.MeasuredLoad);
    }

    private static double Round(double rate) => Math.Round(rate, 1);
}
