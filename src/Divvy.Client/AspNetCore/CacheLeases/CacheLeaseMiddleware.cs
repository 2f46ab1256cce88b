using System.Globalization;
using Divvy.Client.CacheLeases;
using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Client.Requests;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.AspNetCore.CacheLeases;

/// <summary>Stands before the requests that run: reads may leave copies with gateways, and writes take them back
/// first (R26). Thread-safe.</summary>
internal sealed class CacheLeaseMiddleware(ShardHost host)
{
    private readonly CacheLeaseCoordinator leases = host.Copies;

    /// <summary>Runs a request that was let in.</summary>
    /// <param name="context">The request.</param>
    /// <param name="admission">Its stay in the shard.</param>
    /// <param name="key">Its key; null: it names none.</param>
    /// <param name="sentKey">The key its sender chose the shard by; null: it does not say.</param>
    /// <param name="next">The endpoint.</param>
    /// <exception cref="OwnershipLostException">The shard was lost while a copy was waited for.</exception>
    public Task RunAsync(
        HttpContext context, ShardAdmission admission, string? key, string? sentKey, RequestDelegate next)
    {
        if (IsWrite(context.Request.Method))
            return WriteAsync(context, admission, LeasedKey.HashOf(key ?? sentKey), next);
        if (IsReadOfGateway(context.Request))
            SharingReporter.Observe(context, isAdmitted: true);
        if (leases.HasHolders && (key ?? sentKey) is { } own)
            Lend(context, admission.Shard, own, sentKey ?? own);
        return next(context);
    }

    public static bool IsReadOfGateway(HttpRequest request) =>
        !IsWrite(request.Method) && request.Headers.ContainsKey(CopyProtocol.Header);

    private static bool IsWrite(string method) =>
        !HttpMethods.IsGet(method) && !HttpMethods.IsHead(method) && !HttpMethods.IsOptions(method)
        && !HttpMethods.IsTrace(method);

    private async Task WriteAsync(HttpContext context, ShardAdmission admission, ulong? key, RequestDelegate next)
    {
        var writer = leases.HasHolders && CacheLeaseHeader.Read(context.Request.Headers) is [var gateway]
            ? gateway
            : null;
        var taken = leases.BeginWriteAsync(admission.Shard, key, writer);
        try
        {
            if (!taken.IsCompleted)
            {
                await taken.ConfigureAwait(false);
                // The session may have ended meanwhile (R19).
                if (!admission.MayRelease())
                    throw new OwnershipLostException(admission.Shard) { WasExecuted = false };
            }
            await next(context).ConfigureAwait(false);
        }
        finally
        {
            leases.EndWrite(admission.Shard, key);
        }
    }

    private void Lend(HttpContext context, ShardId shard, string key, string sentKey)
    {
        if (CacheLeaseHeader.Read(context.Request.Headers) is not [var gateway, var time]
            || !CacheLeaseHeader.TryNumber(time, out var forMs))
            return;
        var token = leases.Grant(gateway, shard, LeasedKey.HashOf(key)!.Value, KeyHash.Of(sentKey), forMs);
        if (token == 0)
            return;
        // An output cache has copied the headers by then. It would repeat the token in responses without a lease.
        context.Response.OnStarting(() =>
        {
            context.Response.Headers[CopyProtocol.Header] = token.ToString(CultureInfo.InvariantCulture);
            return Task.CompletedTask;
        });
    }
}
