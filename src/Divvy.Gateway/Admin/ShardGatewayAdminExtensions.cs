using System.Text.Encodings.Web;
using System.Text.Json;
using Divvy.Gateway.Problems;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Divvy.Gateway.Admin;

/// <summary>Maps a gateway's admin endpoints, which report hot keys and control the cache.</summary>
public static class ShardGatewayAdminExtensions
{
    /// <summary>People read it, and nobody puts it into a page.</summary>
    private static readonly GatewayJson Json = new(new JsonSerializerOptions(GatewayJson.Default.Options)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });

    /// <summary>Maps <c>GET /api/v1/gateway</c>, <c>POST /api/v1/gateway/cache</c>, and <c>POST</c> or <c>DELETE
    /// /api/v1/gateway/keys/{key}/cooling</c>. They are for operators; do not expose them to clients.</summary>
    public static void MapShardGatewayAdmin(this IEndpointRouteBuilder endpoints, ShardGateway gateway)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(gateway);
        endpoints.MapGet("/api/v1/gateway", context => WriteAsync(context, gateway));
        endpoints.MapPost("/api/v1/gateway/cache", context => ChangeCacheAsync(context, gateway));
        endpoints.MapPost("/api/v1/gateway/keys/{key}/cooling", context => CoolAsync(context, gateway, true));
        endpoints.MapDelete("/api/v1/gateway/keys/{key}/cooling", context => CoolAsync(context, gateway, false));
    }

    private static async Task ChangeCacheAsync(HttpContext context, ShardGateway gateway)
    {
        try
        {
            // Whatever the content type: curl -d says that it sends a form.
            var change = await JsonSerializer.DeserializeAsync(
                context.Request.Body, GatewayJson.Default.CacheChange, context.RequestAborted)
                ?? new CacheChange(null, null);
            gateway.Cache = Change(gateway.Cache, change);
        }
        catch (JsonException failure)
        {
            await GatewayProblems.InvalidAsync(context, failure.Message);
            return;
        }
        catch (ArgumentException failure)
        {
            await GatewayProblems.InvalidAsync(context, failure.Message);
            return;
        }
        await WriteAsync(context, gateway);
    }

    private static CacheSettings Change(CacheSettings settings, CacheChange change)
    {
        var mode = settings.Mode;
        if (change.Mode is { } name && (!Enum.TryParse(name, ignoreCase: true, out mode) || !Enum.IsDefined(mode)))
            throw new ArgumentException($"'{name}' is not a cache mode: use auto, on or off");
        if (change.TtlSeconds is not (null or (> 0 and <= 86_400)))
            throw new ArgumentException($"ttlSeconds is {change.TtlSeconds}; it must be above 0 and at most 86400");
        return new CacheSettings(
            mode, change.TtlSeconds is { } seconds ? TimeSpan.FromSeconds(seconds) : settings.TimeToLive);
    }

    private static Task CoolAsync(HttpContext context, ShardGateway gateway, bool isWanted)
    {
        gateway.Heat.SetCooling((string)context.GetRouteValue("key")!, isWanted);
        return WriteAsync(context, gateway);
    }

    private static Task WriteAsync(HttpContext context, ShardGateway gateway) =>
        context.Response.WriteAsJsonAsync(GatewayViews.Of(gateway), Json.GatewayView);
}
