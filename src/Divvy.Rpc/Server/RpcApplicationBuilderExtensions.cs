using Divvy.Rpc.Endpoints;
using Grpc.AspNetCore.Server;
using Grpc.Reflection;
using Grpc.Reflection.V1Alpha;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Divvy.Rpc.Server;

/// <summary>Gives a web application its gRPC handlers.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RpcApplicationBuilderExtensions
{
    /// <summary>Serves gRPC calls from the handlers that <paramref name="services"/> has now: as endpoints of ASP.NET
    /// Core's gRPC server, but for those that <see cref="RpcServerOptions.IsDirect"/> names. Clients may ask for the
    /// services and their messages (gRPC's server reflection).</summary>
    /// <exception cref="InvalidOperationException">The application has gRPC handlers already, or its host was built
    /// without <c>ListenDual</c>.</exception>
    public static IApplicationBuilder UseRpc(
        this IApplicationBuilder app, RpcServices services, RpcServerOptions? options = null)
    {
        var provider = app.ApplicationServices;
        if (app is not IEndpointRouteBuilder endpoints || provider.GetService<RpcServer>() is not { } server)
        {
            throw new InvalidOperationException(
                "no port serves gRPC: call ListenDual on the web host first, and UseRpc on the WebApplication");
        }
        options ??= new();
        var stopping = provider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        server.Bind(new RpcDispatcher(services, options, stopping));
        provider.GetRequiredService<ServiceBinder>().Bind(services);
        provider.GetRequiredService<IOptions<GrpcServiceOptions>>().Value.MaxReceiveMessageSize =
            options.MaxReceiveMessageSize;
        endpoints.MapGrpcService<RpcServices>();
        endpoints.MapGrpcService(ServerReflection.BindService(
            new ReflectionServiceImpl(ServiceDescriptors.Of(services))));
        return app;
    }
}
