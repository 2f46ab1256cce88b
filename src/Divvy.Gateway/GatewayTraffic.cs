using System.Diagnostics;
using Divvy.Client.Http;
using Divvy.Client.Metering;
using Divvy.Client.Routing;
using Microsoft.AspNetCore.Http;

namespace Divvy.Gateway;

/// <summary>Counts a gateway's responses for the servers' history, as its callers see them. Thread-safe.</summary>
internal sealed class GatewayTraffic
{
    private readonly ShardRouter router;

    public GatewayTraffic(ShardRouter router)
    {
        this.router = router;
        router.Traffic.MakeContinuous();
    }

    /// <param name="context">The request.</param>
    /// <param name="key">Its key.</param>
    /// <param name="startedAt">A <see cref="Stopwatch"/> timestamp.</param>
    /// <param name="responding">Completes when the response is written.</param>
    public Task CountAsync(HttpContext context, string key, long startedAt, Task responding)
    {
        if (!responding.IsCompletedSuccessfully)
            return CountLaterAsync(context, key, startedAt, responding);
        Count(context.Response, key, startedAt, hasThrown: false);
        return responding;
    }

    private async Task CountLaterAsync(HttpContext context, string key, long startedAt, Task responding)
    {
        try
        {
            await responding.ConfigureAwait(false);
        }
        finally
        {
            if (context.Response.HasStarted || !context.RequestAborted.IsCancellationRequested)
                Count(context.Response, key, startedAt, responding.IsFaulted);
            else if (Stopwatch.GetElapsedTime(startedAt).TotalMilliseconds >= TrafficMeter.TimeoutMs)
                router.CountUnanswered(null, key);
        }
    }

    private void Count(HttpResponse response, string key, long startedAt, bool hasThrown)
    {
        var (status, duration) = (response.StatusCode, Stopwatch.GetElapsedTime(startedAt));
        router.Traffic.Record(null, duration.Ticks / TimeSpan.TicksPerMicrosecond, hasThrown || status >= 500);
        // A response that an owner has admitted names its generation, and that owner counts it.
        if (status is >= 502 and <= 504 && !response.Headers.ContainsKey(ShardHeaders.Generation))
            router.CountUnanswered(null, key);
    }
}
