using System.Globalization;
using Divvy.Access.Text;
using Divvy.Commands.Output;
using Divvy.Gateway.Admin;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Divvy.Cli.Gateways;

/// <summary>A gateway's view, for people.</summary>
internal static class HotView
{
    /// <summary>The busiest are shown.</summary>
    private const int MostShards = 20;

    private const int LongestBar = 40;

    public static string Summary(GatewayView view) => string.Create(
        CultureInfo.InvariantCulture,
        $"{view.Namespace}: {view.HotKeys.Count} hot keys; cache {view.Cache.Mode}, {view.Cache.Answers} responses,"
            + $" {view.Cache.Bytes / 1024.0:0} KiB, {view.Cache.TtlSeconds:0.###} s each");

    public static TextTable Keys(GatewayView view) =>
        new TextTable("KEY", "SHARD", "REQ/S", "SHARE", "MITIGATION", "PREDICTED", "MEASURED", "REASON")
            .AddAll(view.HotKeys, key =>
            [
                key.Key, key.Shard, key.PerSecond, Percent(key.Share), key.Mitigation, key.PredictedLoad,
                key.MeasuredLoad, key.Reason,
            ]);

    public static TextTable Shards(GatewayView view) =>
        new TextTable("SHARD", "OWNER", "ASKED/S", "REACHED/S")
            .AddAll(view.Shards.Take(MostShards), shard => [shard.Shard, shard.Owner, shard.Demand, shard.Load]);

    /// <summary>For a terminal: bars show what is asked of each shard, and how much of it reaches the owner.</summary>
    public static IRenderable Render(GatewayView view)
    {
        var keys = new Table().Border(TableBorder.Rounded)
            .AddColumns("hot key", "shard", "req/s", "share", "mitigation", "reaches owner/s: predicted, measured");
        foreach (var key in view.HotKeys)
        {
            keys.AddRow(
                Markup.Escape(SafeText.Visible(key.Key)), Markup.Escape(key.Shard), Text(key.PerSecond),
                Percent(key.Share), key.Mitigation,
                $"{Text(key.PredictedLoad)}, {Text(key.MeasuredLoad)}");
        }
        var uncacheable = view.HotKeys.Where(key => key.Mitigation == "uncacheable")
            .Select(key => new Text(SafeText.Visible($"{key.Key}: {key.Reason}")));
        var most = Math.Max(1, view.Shards.Select(shard => shard.Demand).DefaultIfEmpty().Max());
        var shards = new Table().Border(TableBorder.Rounded).AddColumns("shard", "owner", "asked/s", "reached/s", "");
        foreach (var shard in view.Shards.Take(MostShards))
        {
            var asked = (int)Math.Round(LongestBar * shard.Demand / most);
            var reached = Math.Min(asked, (int)Math.Round(LongestBar * shard.Load / most));
            shards.AddRow(
                Markup.Escape(shard.Shard), Markup.Escape(shard.Owner ?? "-"), Text(shard.Demand), Text(shard.Load),
                $"[red]{new string('#', reached)}[/][grey]{new string('-', asked - reached)}[/]");
        }
        return new Rows(
            new Text(Summary(view)),
            view.HotKeys.Count == 0 ? new Text("no key is hot", new Style(Color.Green)) : keys,
            new Rows(uncacheable),
            shards);
    }

    private static string Text(double number) => number.ToString("0.#", CultureInfo.InvariantCulture);

    private static string Percent(double share) => share.ToString("0%", CultureInfo.InvariantCulture);
}
