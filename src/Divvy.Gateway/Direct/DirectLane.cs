using System.Collections.Concurrent;
using System.Net;
using System.Runtime.CompilerServices;
using Divvy.Client.Routing;
using Divvy.Core.Routing;
using Divvy.Gateway.Headers;
using Divvy.Gateway.Instances;
using Divvy.Gateway.Problems;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Gateway.Direct;

/// <summary>Answers plain reads over connections of its own, for about half the processor time of the general way.
/// Thread-safe.</summary>
/// <remarks>It knows the ordinary course and nothing else. Whatever is out of the ordinary, a move of the shard, an
/// instance that is gone, an answer that it does not understand, it leaves to the general way, which may ask again
/// since these are reads.</remarks>
internal sealed class DirectLane : IDisposable
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(250);

    private readonly ShardRouter router;
    private readonly ForwardingLimits limits;
    private readonly InstanceStandings instances;
    private readonly ConcurrentDictionary<string, InstanceLine> lines = new(StringComparer.Ordinal);
    private readonly ConditionalWeakTable<RouteEntry, Target> targets = [];
    private readonly Timer sweeper;

    public DirectLane(ShardRouter router, ForwardingLimits limits, InstanceStandings instances)
    {
        (this.router, this.limits, this.instances) = (router, limits, instances);
        sweeper = new Timer(_ => Sweep(), null, SweepInterval, SweepInterval);
    }

    /// <summary>False: nothing was said to the caller, and the request is to go another way.</summary>
    public async ValueTask<bool> TryAnswerAsync(HttpContext context, string key, RouteEntry route, OwnerWait wait)
    {
        if (!IsPlain(context.Request) || route is not { Address: not null, IsActivating: false })
            return false;
        var target = targets.GetValue(route, MakeTarget);
        if (target.Line is not { } line || !target.Standing.IsGood)
            return false;
        // The response to a request over HTTP/2 can have trailers, if the owner supports them.
        if (CallerProtocol.IsHttp2OrLater(context.Request) && !route.IsReplica
            && !target.Standing.Http2.HasRefused(route.Owner?.Session))
            return false;
        var deadlineMs = Environment.TickCount64 + (long)limits.ResponseTimeout.TotalMilliseconds;
        if (await line.TakeAsync(deadlineMs).ConfigureAwait(false) is not { } connection)
            return false;
        var outcome = DirectOutcome.NotAnswered;
        try
        {
            connection.Route = route;
            connection.Wait = wait;
            connection.Request.ResetWrittenCount();
            RequestHead.Write(context, key, target.ShardLines, router.Credential, connection.Request);
            outcome = await connection.ExchangeAsync(context, new UsedRoute(router, route)).ConfigureAwait(false);
        }
        finally
        {
            line.Return(connection, outcome == DirectOutcome.Answered);
        }
        if (outcome == DirectOutcome.Canceled)
            return true;
        if (outcome != DirectOutcome.NotAnswered)
        {
            target.Standing.Answered();
            return true;
        }
        if (Environment.TickCount64 < deadlineMs)
            return false;
        target.Standing.Hangs.Failed();
        var silent = ForwardingException.Silent(key, route.Address, limits.ResponseTimeout);
        await GatewayProblems.UnansweredAsync(context, silent).ConfigureAwait(false);
        return true;
    }

    public void Dispose()
    {
        sweeper.Dispose();
        foreach (var line in lines.Values)
            line.Close();
    }

    private static bool IsPlain(HttpRequest request)
    {
        var (headers, features) = (request.Headers, request.HttpContext.Features);
        return (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method))
            && request.ContentLength is null or 0
            && headers.TransferEncoding.Count == 0 && headers.Upgrade.Count == 0 && headers.TE.Count == 0
            && headers.Expect.Count == 0 && headers.Host is [{ Length: > 0 }]
            // HTTP/2 needs no header to announce a body, and lets more characters into a target.
            && features.Get<IHttpRequestBodyDetectionFeature>() is not { CanHaveBody: true }
            && features.Get<IHttpRequestFeature>()?.RawTarget is ['/', ..] target
            && !target.AsSpan().ContainsAnyExceptInRange('!', '~');
    }

    private Target MakeTarget(RouteEntry route)
    {
        var address = new Uri(route.Address!);
        var line = address.Scheme == Uri.UriSchemeHttp && address.AbsolutePath == "/"
            ? lines.GetOrAdd(
                address.Authority,
                static (_, to) => new InstanceLine(new DnsEndPoint(to.Address.IdnHost, to.Address.Port), to.Limits),
                (Address: address, Limits: limits))
            : null;
        return new Target(line, instances.Of(address.Authority), RequestHead.ShardLines(router, route));
    }

    private void Sweep()
    {
        foreach (var line in lines.Values)
            line.Sweep(Environment.TickCount64, IsAbandoned);
    }

    /// <summary>Whether a read has waited for the <c>Deadline</c> at an instance that has lost the shard. It then goes
    /// to the new owner.</summary>
    private bool IsAbandoned(OwnerConnection connection)
    {
        var sentMs = connection.DeadlineMs - (long)limits.ResponseTimeout.TotalMilliseconds;
        return Environment.TickCount64 - sentMs >= limits.Deadline.TotalMilliseconds
            && connection.Route is { } route && router.Find(route.Shard) is var now
            && now?.Owner != route.Owner && now?.Replicas.Any(replica => replica.Owner == route.Owner) != true;
    }

    /// <param name="Line">Null: it cannot be reached this way.</param>
    /// <param name="Standing">How its instance has fared.</param>
    /// <param name="ShardLines">What requests say of the shard.</param>
    private sealed record Target(InstanceLine? Line, InstanceStanding Standing, byte[] ShardLines);
}
