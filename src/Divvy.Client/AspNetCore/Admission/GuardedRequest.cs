using Divvy.Client.Containment;
using Divvy.Client.Hosting;
using Divvy.Client.Requests;
using Divvy.Core.Keys;
using Divvy.Rpc.Sharding;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;

namespace Divvy.Client.AspNetCore.Admission;

/// <summary>Runs an admitted HTTP request under the host's crash guard (E27).</summary>
internal sealed class GuardedRequest(ShardHost host, ShardAdmission admission, string key, RequestDelegate next)
{
    /// <summary>Larger bodies are told apart only by their length.</summary>
    private const int MaxHashedBytes = 16 * 1024;

    /// <summary>Returns <paramref name="next"/> itself unless the guard is concerned.</summary>
    public static RequestDelegate Around(ShardHost host, ShardAdmission admission, string? key, RequestDelegate next)
    {
        key ??= admission.Shard.Value;
        return host.Guard.Concerns(admission.Shard, key)
            ? new GuardedRequest(host, admission, key, next).RunAsync
            : next;
    }

    /// <summary>Null: the body is large, or can be a stream whose sender waits for the response.</summary>
    private static async Task<ulong?> HashBodyAsync(HttpRequest request)
    {
        var context = request.HttpContext;
        if (context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == false)
            return 0;
        if (request.ContentLength is not <= MaxHashedBytes)
            return null;
        request.EnableBuffering();
        var start = request.Body.Position;
        var body = new byte[request.ContentLength.Value];
        await request.Body.ReadAtLeastAsync(body, body.Length, false, context.RequestAborted).ConfigureAwait(false);
        request.Body.Position = start;
        return KeyHash.Of(body);
    }

    private async Task RunAsync(HttpContext context)
    {
        var request = context.Request;
        var route = (context.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText;
        var work = new WorkName { Key = key, Method = $"{request.Method} {route}".TrimEnd() };
        var body = await HashBodyAsync(request).ConfigureAwait(false);
        work.Input = KeyHash.Of($"{request.Path}{request.QueryString}") ^ (body ?? (ulong)(request.ContentLength ?? 0));
        work.HasUnknownInput = body is null;
        try
        {
            await host.Guard.RunAsync(admission.Shard, work, run => Serve(context, run), context.RequestAborted)
                .ConfigureAwait(false);
        }
        catch (QuarantineException quarantine)
        {
            await ShardProblems.QuarantinedAsync(context, host, quarantine).ConfigureAwait(false);
        }
    }

    private ValueTask Serve(HttpContext context, RecordedRun? run)
    {
        // The session may have ended meanwhile (R19).
        if (!admission.MayRelease())
            throw new OwnershipLostException(admission.Shard) { WasExecuted = false };

        // A stream would be running at every crash, so the run ends when it begins. Writing JSON runs getters.
        context.Response.OnStarting(() =>
        {
            if (context.Response.ContentType?.Contains("json", StringComparison.OrdinalIgnoreCase) != true)
                run?.Dispose();
            return Task.CompletedTask;
        });
        return new(next(context));
    }
}
