using Microsoft.AspNetCore.Hosting.Server.Abstractions;

namespace Divvy.Client.Tunnels.Serving;

/// <summary>Lets the application reuse the <c>HttpContext</c> of an earlier request, as on Kestrel's connections.
/// </summary>
internal sealed class TunneledRequest<TContext>(ServedTunnel connection, uint number, HeadReader head)
    : TunneledRequest(connection, number, head), IHostContextContainer<TContext>
    where TContext : notnull
{
    public TContext? HostContext { get; set; }
}
