using Divvy.Client.AspNetCore.CacheLeases;
using Divvy.Client.AspNetCore.Forwarding;
using Divvy.Client.Connections;
using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Client.Peers;
using Divvy.Client.Requests;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.AspNetCore.PeerRoutes;

/// <summary>Tells peers from public callers, once for each request, and serves Divvy's own routes to peers alone.
/// docs/operate/trust.md has the rules. Thread-safe.</summary>
/// <remarks>What only a peer may say is removed from a public caller's request here, so nothing behind this has to
/// check, and nothing of it is forwarded under this instance's credential.</remarks>
internal sealed class PeerMiddleware(RequestDelegate next, ShardHost host, IEnumerable<IPeerEndpoint> more)
{
    private static readonly PathString Root = "/_divvy";

    private static readonly string[] PeerHeaders =
    [
        ShardHeaders.Generation, ShardHeaders.Revision, ShardHeaders.Forwarded, ShardHeaders.Within,
        ShardHeaders.Replica, ShardHeaders.Session, CopyProtocol.Header,
    ];

    private readonly IPeerEndpoint[] endpoints =
        [new HandOverEndpoint(host), new CacheLeaseEndpoint(host), new TunnelEndpoint(host), .. more];

    /// <summary>None of the application's middleware runs before this.</summary>
    public bool IsFirst { get; init; }

    /// <summary>The request is for none of the application's namespaces, so no credential counts.</summary>
    public bool TrustsNobody { get; init; }

    /// <summary>The routes that the application's services add for a host.</summary>
    public static IPeerEndpoint[] EndpointsOf(IServiceProvider services, ShardHost host) =>
    [
        // Not GetServices, which throws if the provider is not a container.
        .. (services.GetService<IEnumerable<PeerEndpointSource>>() ?? []).Select(source => source(host))
            .OfType<IPeerEndpoint>(),
    ];

    public Task InvokeAsync(HttpContext context)
    {
        if (((IsFirst ? null : context.Features.Get<RequestArrival>()) ?? Receive(context)) is not { } arrival)
            return ShardProblems.UntrustedForwarderAsync(context, host);
        if (arrival.IsFromPeer && CacheLeaseMiddleware.IsReadOfGateway(context.Request))
            SharingReporter.Observe(context, isAdmitted: false);
        if (!context.Request.Path.StartsWithSegments(Root, StringComparison.Ordinal)
            || (context.Request.Path == RequestWarmUp.Path && host.Verifier.IsOwn(arrival.Peer)))
            return next(context);
        UpgradeAcceptor.MarkResponse(context);
        foreach (var endpoint in endpoints)
        {
            if (!context.Request.Path.StartsWithSegments(endpoint.Prefix, StringComparison.Ordinal, out var rest))
                continue;
            return arrival.MayConnect ? endpoint.HandleAsync(context, rest.Value)
                // After any other status a gateway assumes an instance that takes no cached responses back.
                : endpoint is CacheLeaseEndpoint ? ShardProblems.UnavailableAsync(
                    context, host, ShardProblems.NoCredentialDetail(host), wasExecuted: false)
                : ShardProblems.NoCredentialAsync(context, host);
        }
        if (!arrival.MayConnect)
            return ShardProblems.NoCredentialAsync(context, host);
        context.Response.StatusCode = StatusCodes.Status404NotFound;
        return Task.CompletedTask;
    }

    /// <summary>Null: it claims to be forwarded and cannot prove it. The application would take the sender, which may
    /// have a trusted address, for the caller.</summary>
    private RequestArrival? Receive(HttpContext context)
    {
        var (headers, isCleartext) = (context.Request.Headers, !context.Request.IsHttps);
        var acceptsAll = !TrustsNobody && host.Verifier.AcceptsOlderPeers;
        var proof = Take(headers, PeerCredential.Header);
        var peer = TrustsNobody ? null : host.Verifier.Verify(proof);
        if (Take(headers, ShardHeaders.Origin) is { } origin && !TryApply(context, origin, peer) && !acceptsAll)
            return null;
        // Windows authentication would keep its login for the connection, which carries the requests of many callers.
        if (IsOfWindows(headers.Authorization) && headers.ContainsKey(ShardHeaders.Shard))
            context.Features.Set<IConnectionItemsFeature>(new OwnItems());
        if (peer is null && !acceptsAll)
        {
            foreach (var name in PeerHeaders)
                headers.Remove(name);
        }
        return new RequestArrival(context)
        {
            Peer = peer,
            IsFromPeer = peer is not null || acceptsAll,
            // A gateway adds a proof of another purpose to whatever a public caller sends.
            MayConnect = (peer is not null || acceptsAll) && proof is null or [(char)PeerPurpose.Connect, ..],
            IsCleartext = isCleartext,
        };
    }

    private bool TryApply(HttpContext context, string text, PeerIdentity? peer)
    {
        if (peer is not { IsHost: true, Purpose: PeerPurpose.Forward } || !CallerOrigin.TryParse(text, out var origin))
            return false;
        origin.ApplyTo(context);
        // A gateway is a proxy that the application may be configured for: its entries stay.
        if (IsFirst && !origin.IsFromGateway)
            OriginHeaders.RemoveLast(context.Request.Headers);
        return true;
    }

    private static bool IsOfWindows(string? login) => login is not null
        && (login.StartsWith("Negotiate ", StringComparison.OrdinalIgnoreCase)
            || login.StartsWith("NTLM ", StringComparison.OrdinalIgnoreCase));

    private static string? Take(IHeaderDictionary headers, string name) =>
        headers.Remove(name, out var values) ? values.ToString() : null;

    private sealed class OwnItems : IConnectionItemsFeature
    {
        public IDictionary<object, object?> Items { get; set; } = new ConnectionItems();
    }
}
