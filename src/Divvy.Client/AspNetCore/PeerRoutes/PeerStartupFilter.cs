using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.AspNetCore.PeerRoutes;

/// <summary>Puts <see cref="PeerMiddleware"/> first in the pipeline: peers do not log in to the application, follow no
/// redirects, and know its instances by address and not by host name.</summary>
/// <remarks>With several namespaces, a request is verified by the host of the namespace that it names. It cannot use
/// that result elsewhere: an endpoint of another namespace rejects it with 421, and Divvy's own routes are those of
/// the same host.</remarks>
internal sealed class PeerStartupFilter(IServiceProvider services) : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.Use(Create);
        next(app);
    };

    /// <summary>Divvy's own routes are <c>/_divvy/ROUTE/NAMESPACE</c>; other requests of peers have the header.
    /// </summary>
    private static string NamespaceOf(HttpRequest request) =>
        request.Path.StartsWithSegments("/_divvy", StringComparison.Ordinal, out var rest)
        && rest.Value!.Split('/') is [_, _, var space, ..]
            ? space
            : request.Headers[ShardHeaders.Namespace].ToString();

    private RequestDelegate Create(RequestDelegate next)
    {
        var hosts = HostedNamespaces.HostsOf(services);
        var byNamespace = hosts.ToDictionary(
            host => host.Namespace,
            host => new PeerMiddleware(next, host, PeerMiddleware.EndpointsOf(services, host)) { IsFirst = true });
        if (hosts is [var only])
            return byNamespace[only.Namespace].InvokeAsync;
        var unknown = new PeerMiddleware(next, hosts[0], []) { IsFirst = true, TrustsNobody = true };
        return context => byNamespace.GetValueOrDefault(NamespaceOf(context.Request), unknown).InvokeAsync(context);
    }
}
