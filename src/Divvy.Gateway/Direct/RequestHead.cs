using System.Buffers;
using System.Collections.Frozen;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using Divvy.Client.Http;
using Divvy.Client.Peers;
using Divvy.Client.Requests;
using Divvy.Client.Routing;
using Divvy.Core.Routing;
using Divvy.Gateway.Headers;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Divvy.Gateway.Direct;

/// <summary>Writes the heads of requests to owners.</summary>
internal static class RequestHead
{
    /// <summary>Written again with the gateway's own value, or not needed without a body.</summary>
    private static readonly FrozenSet<string> Replaced = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase, "Content-Length", "X-Forwarded-For", "X-Forwarded-Proto", "X-Forwarded-Host");

    /// <summary>What every request to a shard says of it, as bytes.</summary>
    public static byte[] ShardLines(ShardRouter router, RouteEntry route)
    {
        var lines = string.Create(
            CultureInfo.InvariantCulture,
            $"{ShardHeaders.Namespace}: {router.Namespace}\r\n{ShardHeaders.Shard}: {route.Shard.Value}\r\n"
                + $"{ShardHeaders.Generation}: {route.Generation.Value}\r\n"
                + $"{ShardHeaders.Revision}: {route.Revision.Value}\r\n");
        if (router.Cluster is { } cluster)
            lines += $"{ShardHeaders.Cluster}: {cluster}\r\n";
        return Encoding.UTF8.GetBytes(route.IsReplica ? $"{lines}{ShardHeaders.Replica}: 1\r\n" : lines);
    }

    public static void Write(
        HttpContext context, string key, byte[] shardLines, PeerCredential? credential, IBufferWriter<byte> output)
    {
        var request = context.Request;
        Put(output, request.Method);
        Put(output, " ");
        Put(output, RawTarget.Of(context));
        output.Write(" HTTP/1.1\r\n"u8);
        var activity = Activity.Current;
        foreach (var (name, values) in request.Headers)
        {
            if (Replaced.Contains(name) || HopHeaders.Contains(name) || HopHeaders.IsRouting(name)
                || (activity is not null && name.Equals("traceparent", StringComparison.OrdinalIgnoreCase)))
                continue;
            foreach (var value in values)
                Put(output, name, value);
        }
        Add(output, request, "X-Forwarded-For", context.Connection.RemoteIpAddress?.ToString());
        Add(output, request, "X-Forwarded-Proto", request.Scheme);
        Add(output, request, "X-Forwarded-Host", request.Headers.Host);
        if (activity is { IdFormat: ActivityIdFormat.W3C, Id: { } id })
            Put(output, "traceparent", id);
        output.Write(shardLines);
        if (credential is { IsHost: true })
            Put(output, ShardHeaders.Origin, CallerOrigin.AtGateway(context).ToString());
        if (credential?.ProofFor(credential.IsHost ? PeerPurpose.Forward : PeerPurpose.Route) is { } proof)
            Put(output, PeerCredential.Header, proof);
        var isPlain = key == key.Trim() && Ascii.IsValid(key) && !key.AsSpan().ContainsAnyExceptInRange(' ', '~');
        Put(output, isPlain ? ShardHeaders.Key : ShardHeaders.EscapedKey, isPlain ? key : Uri.EscapeDataString(key));
        output.Write("\r\n"u8);
    }

    private static void Add(IBufferWriter<byte> output, HttpRequest request, string name, string? value)
    {
        if (string.IsNullOrEmpty(value))
            return;
        var earlier = request.Headers[name];
        Put(output, name, StringValues.IsNullOrEmpty(earlier) ? value : $"{earlier}, {value}");
    }

    private static void Put(IBufferWriter<byte> output, string name, string? value)
    {
        Put(output, name);
        output.Write(": "u8);
        Put(output, value ?? "");
        output.Write("\r\n"u8);
    }

    private static void Put(IBufferWriter<byte> output, string text) => Encoding.UTF8.GetBytes(text, output);
}
