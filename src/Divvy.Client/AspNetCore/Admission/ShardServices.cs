using Divvy.Client.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.AspNetCore.Admission;

/// <summary>The services of a request that was let in: they know its shard. A request whose endpoint asks for none has
/// no scope of services, and needs none for this.</summary>
internal sealed class ShardServices(
    IServiceProvidersFeature services, ShardHost host, ShardAdmission admission, string? key) : IServiceProvidersFeature
{
    private bool hasEntered;

    public IServiceProvider RequestServices
    {
        get
        {
            var provider = services.RequestServices;
            if (!hasEntered)
            {
                hasEntered = true;
                provider?.GetService<CurrentShard>()?.Enter(host, admission, key);
            }
            return provider!;
        }
        set => services.RequestServices = value;
    }

    /// <summary>Says from here on what the request's shard is.</summary>
    public static void Enter(HttpContext context, ShardHost host, ShardAdmission admission, string? key)
    {
        var services = context.Features.Get<IServiceProvidersFeature>()
            ?? (context is DefaultHttpContext { ServiceScopeFactory: { } scopes }
                ? new RequestServicesFeature(context, scopes)
                : null);
        if (services is null)
            context.RequestServices?.GetService<CurrentShard>()?.Enter(host, admission, key);
        else
            context.Features.Set<IServiceProvidersFeature>(new ShardServices(services, host, admission, key));
    }
}
