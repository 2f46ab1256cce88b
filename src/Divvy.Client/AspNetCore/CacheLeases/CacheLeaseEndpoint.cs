using System.Buffers.Binary;
using System.Globalization;
using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Client.Requests;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.AspNetCore.CacheLeases;

/// <summary>Tells gateways which of their copies end: see <see cref="CopyProtocol"/>.</summary>
internal sealed class CacheLeaseEndpoint(ShardHost host) : IPeerEndpoint
{
    public PathString Prefix { get; } = CopyProtocol.Path;

    public async Task HandleAsync(HttpContext context, string? path)
    {
        var words = CacheLeaseHeader.Read(context.Request.Headers);
        if (!HttpMethods.IsGet(context.Request.Method) || path?.TrimStart('/') != host.Namespace
            || words is not [{ Length: > 0 } gateway, var first, var second]
            || !CacheLeaseHeader.TryNumber(first, out var token) || !CacheLeaseHeader.TryNumber(second, out var seen))
        {
            await ShardProblems.InvalidAsync(context, host, "This is not a valid cache lease request.")
                .ConfigureAwait(false);
            return;
        }
        try
        {
            if (await host.Copies.TellAsync(gateway, token, seen, context.RequestAborted).ConfigureAwait(false)
                is not { } update)
            {
                await ShardProblems.UnavailableAsync(
                    context, host, "Too many gateways cache this instance's responses.", wasExecuted: false)
                    .ConfigureAwait(false);
                return;
            }
            context.Response.Headers[CopyProtocol.Header] = string.Create(
                CultureInfo.InvariantCulture, $"{update.Token} {update.LeaseMs} {update.Number}");
            var body = new byte[update.Recalls.Length * sizeof(ulong)];
            for (var i = 0; i < update.Recalls.Length; i++)
                BinaryPrimitives.WriteUInt64LittleEndian(body.AsSpan(i * sizeof(ulong)), update.Recalls[i]);
            context.Response.ContentLength = body.Length;
            await context.Response.Body.WriteAsync(body, context.RequestAborted).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The gateway has gone; it asks again.
        }
    }
}
