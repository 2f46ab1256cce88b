using System.Diagnostics;
using Divvy.Client.Routing;
using Divvy.Client.Tunnels.Sending;

namespace Divvy.Client.Http;

/// <summary>Stands before the primary handler of a client with <see cref="ShardRoutingOptions.Multiplex"/>, and sends
/// its routed requests through tunnels. Thread-safe.</summary>
internal sealed class MultiplexingHandler : DelegatingHandler
{
    // Not disposed: it has no timer, and tunnels that are closing still hold its token.
    private readonly CancellationTokenSource ended = new();
    private readonly HttpMessageInvoker tunnels;
    private readonly ShardRouter router;

    private MultiplexingHandler(SocketsHttpHandler primary, ShardRouter router)
        : base(primary)
    {
        this.router = router;
        var http = new HttpMessageInvoker(primary);
        var pool = new TunnelPool(
            http, router.Namespace, () => router.Credential!, router.Time, router.Proxies, ended.Token);
        tunnels = new(new TunnelHandler(http, pool));
    }

    /// <summary>A request must have the same result with and without a tunnel, so the primary handler may do nothing
    /// but send it. Any other kind of handler, such as that of a test server, gets all requests.</summary>
    /// <exception cref="InvalidOperationException">It was set up to do more.</exception>
    public static HttpMessageHandler Around(HttpMessageHandler primary, ShardRouter router)
    {
        if (primary is not SocketsHttpHandler sockets)
            return primary;
        if (!TunnelHandler.OnlySends(sockets))
        {
            throw new InvalidOperationException(
                "ShardRoutingOptions.Multiplex cannot be used with a primary handler that has decompression,"
                + " credentials, cookies or a proxy, because multiplexed requests do not pass through it.");
        }
        if (sockets.UseCookies || sockets.AllowAutoRedirect)
            (sockets.UseCookies, sockets.AllowAutoRedirect) = (false, false);
        return new MultiplexingHandler(sockets, router);
    }

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (!request.IsMultiplexed() || router.Credential is null)
            return base.SendAsync(request, cancellationToken);
        DistributedContextPropagator.Current.Inject(Activity.Current, request, static (carrier, name, value) =>
        {
            var headers = ((HttpRequestMessage)carrier!).Headers;
            if (!headers.NonValidated.Contains(name))
                headers.TryAddWithoutValidation(name, value);
        });
        return tunnels.SendAsync(request, cancellationToken);
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            ended.CancelSafely();
        base.Dispose(disposing);
    }
}
