using Divvy.Lab.Experiments;
using Divvy.Lab.Options;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Divvy.Lab.Bridging;

/// <summary>A running bridge over HTTP: <c>GET /</c> tells, <c>PUT</c> and <c>DELETE /DIRECTION/SETTING</c> set and
/// clear, <c>DELETE /connections</c> cuts.</summary>
internal static class BridgeControl
{
    public static void MapBridge(this IEndpointRouteBuilder routes, Bridge bridge)
    {
        routes.MapGet("/", () => new { bridge.Connections, Tx = Describe(bridge.Tx), Rx = Describe(bridge.Rx) });
        routes.MapDelete("/connections", async () =>
        {
            await bridge.CutAsync();
            return Results.NoContent();
        });
        routes.MapPut("/{direction}/{setting}", async (string direction, string setting, HttpRequest request) =>
            Set(bridge, direction, setting, await ControlPort.BodyAsync(request)));
        routes.MapDelete("/{direction}/{setting}", (string direction, string setting) =>
            Set(bridge, direction, setting, "0"));
    }

    private static object Describe(Link link) => new
    {
        LatencyMs = link.Shape.Latency.TotalMilliseconds,
        link.Shape.Bandwidth.BytesPerSecond,
        Partitioned = link.Shape.IsPartitioned,
        link.Bytes,
    };

    private static IResult Set(Bridge bridge, string direction, string setting, string value)
    {
        Link[] links = direction switch
        {
            "tx" => [bridge.Tx],
            "rx" => [bridge.Rx],
            "both" => [bridge.Tx, bridge.Rx],
            _ => [],
        };
        if (links.Length == 0 || setting is not ("latency" or "bandwidth" or "partition"))
        {
            return ControlPort.Refuse(
                "there are /tx, /rx and /both, each with /latency, /bandwidth and /partition.",
                StatusCodes.Status404NotFound);
        }
        var error = $"'{value}' is neither on nor off.";
        Func<LinkShape, LinkShape>? change = setting switch
        {
            "latency" when GoDuration.TryParse(value, out var latency, out error) =>
                shape => shape with { Latency = latency.Value },
            "bandwidth" when Bandwidth.TryParse(value, out var limit, out error) =>
                shape => shape with { Bandwidth = limit },
            "partition" when value is "" or "on" or "true" or "1" => shape => shape with { IsPartitioned = true },
            "partition" when value is "off" or "false" or "0" => shape => shape with { IsPartitioned = false },
            _ => null,
        };
        if (change is null)
            return ControlPort.Refuse(error);
        foreach (var link in links)
            link.Change(change);
        return Results.NoContent();
    }
}
