using System.Diagnostics.CodeAnalysis;
using Divvy.Client.AspNetCore;
using Divvy.Client.Calls.Server;
using Divvy.Client.Hosting;
using Divvy.Client.Hosting.WarmUp;
using Divvy.Client.Requests;
using Divvy.Client.Routing;
using Divvy.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Calls;

/// <summary>Extension methods that register callers and call handlers.</summary>
public static class ShardCallServiceCollectionExtensions
{
    private const DynamicallyAccessedMemberTypes HandlerMembers = DynamicallyAccessedMemberTypes.PublicConstructors
        | DynamicallyAccessedMemberTypes.PublicMethods | DynamicallyAccessedMemberTypes.Interfaces;

    private static readonly SettingsSection section =
        new("Divvy:Calls", new SettingsBinder().Object<ShardCallOptions>(), typeof(ShardCallOptions));

    /// <summary>Registers a <see cref="ShardCaller"/> as a service keyed by the namespace name. The first one is also
    /// registered without a key, unless several are for hosted namespaces. Requires the namespace's router
    /// (<c>AddShardRouter</c>) or host (<c>AddShardHost</c>).</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="space">The namespace: the sharded service's name on the servers.</param>
    /// <param name="configure">Configures the deadline, limits and serializer. Also applies to this application's
    /// handlers for the namespace.</param>
    public static IServiceCollection AddShardCalls(
        this IServiceCollection services, string space, Action<ShardCallOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddCallOptions(space, configure);
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IValidateOptions<ShardCallOptions>, ShardCallOptionsValidator>());
        services.TryAddKeyedSingleton(space, (provider, _) =>
        {
            var isHere = HostedNamespaces.NamesOf(provider).Contains(space);
            return new ShardCaller(
                RouterOf(provider, space, isHere),
                provider.GetRequiredService<IOptionsMonitor<ShardCallOptions>>().Get(space))
            {
                LateDoor = isHere ? new(() => provider.GetKeyedService<CallEndpoint>(space)) : null,
            };
        });
        HostedNamespaces.Of(services).AddDefault<ShardCaller>(services, space);
        return services;
    }

    /// <summary>Registers a singleton that handles one call type for each
    /// <see cref="IShardCallHandler{TRequest, TReply}"/> that it implements. It can be the class passed to
    /// <c>AddShardHost</c>. Use <c>[Authorize]</c> on the class or a method to restrict callers.</summary>
    /// <param name="services">The application's services, which must include a shard host. The limits and serializer
    /// come from <see cref="AddShardCalls"/> for the same namespace.</param>
    public static IServiceCollection AddShardCallHandler<[DynamicallyAccessedMembers(HandlerMembers)] THandler>(
        this IServiceCollection services)
        where THandler : class => services.AddShardCallHandler<THandler>(space: null);

    /// <summary>Registers a call handler in the specified namespace. Pass null if only one is hosted.</summary>
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(CallMethod<,>))]
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "CallMethod calls the interface's one method.")]
    public static IServiceCollection AddShardCallHandler<[DynamicallyAccessedMembers(HandlerMembers)] THandler>(
        this IServiceCollection services, string? space)
        where THandler : class
    {
        ArgumentNullException.ThrowIfNull(services);
        var kinds = typeof(THandler).GetInterfaces()
            .Where(type => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IShardCallHandler<,>))
            .ToList();
        if (kinds.Count == 0)
            throw new ArgumentException($"{typeof(THandler)} does not implement IShardCallHandler<TRequest, TReply>");
        services.TryAddSingleton<THandler>();
        foreach (var kind in kinds)
        {
            var method = typeof(CallMethod<,>).MakeGenericType(kind.GetGenericArguments());
            services.AddSingleton(new CallHandlerRegistration(space, typeof(THandler).Name, provider =>
            {
                var handler = provider.GetRequiredService<THandler>();
                return ((CallMethod)Activator.CreateInstance(method, handler)!)
                    .AuthorizedAs(handler.GetType(), handler.GetType().GetInterfaceMap(kind).TargetMethods.Single());
            }));
        }
        return services.AddDoor();
    }

    /// <summary>Registers a function that handles one type of call.</summary>
    /// <param name="services">The application's services, which must include a shard host.</param>
    /// <param name="handle">See <see cref="IShardCallHandler{TRequest, TReply}.HandleAsync"/>. It may have
    /// <c>[Authorize]</c>.</param>
    public static IServiceCollection AddShardCallHandler<TRequest, TReply>(
        this IServiceCollection services, Func<Shard, TRequest, CancellationToken, ValueTask<TReply>> handle) =>
        services.AddShardCallHandler(space: null, handle);

    /// <summary>Registers a call handler in the specified namespace. Pass null if only one is hosted.</summary>
    public static IServiceCollection AddShardCallHandler<TRequest, TReply>(
        this IServiceCollection services,
        string? space,
        Func<Shard, TRequest, CancellationToken, ValueTask<TReply>> handle)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(handle);
        var declaring = handle.Method.DeclaringType;
        var owner = declaring?.IsInstanceOfType(handle.Target) == true ? handle.Target.GetType() : declaring;
        services.AddSingleton(new CallHandlerRegistration(space, typeof(TRequest).Name, _ =>
            new CallMethod<TRequest, TReply>(new FunctionCallHandler<TRequest, TReply>(handle))
                .AuthorizedAs(owner, handle.Method)));
        return services.AddDoor();
    }

    internal static IServiceCollection AddDoor(this IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(CallEndpoint)))
            return services;
        section.BindAll<ShardCallOptions>(services);
        services.AddKeyedSingleton<CallEndpoint>(
            KeyedService.AnyKey, (provider, key) => EndpointOf(provider, (string)key!)!);
        if (!DesignTime.IsActive)
            services.AddHostedService<CallHandlerService>();
        services.AddSingleton<PeerEndpointSource>(
            provider => host => provider.GetKeyedService<CallEndpoint>(host.Namespace));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IWarmUp, CallWarmUp>());
        return services;
    }

    /// <summary>Null: the namespace has no call handlers here.</summary>
    private static CallEndpoint? EndpointOf(IServiceProvider provider, string space)
    {
        CallMethod[] methods =
        [
            .. provider.GetServices<CallHandlerRegistration>()
                .Where(handler => handler.ResolveNamespace(provider) == space)
                .Select(handler => handler.Create(provider)),
        ];
        if (methods.Length == 0)
            return null;
        return new CallEndpoint(
            HostedNamespaces.HostOf(provider, space)!,
            provider.GetRequiredService<IOptionsMonitor<ShardCallOptions>>().Get(space),
            methods,
            provider.GetRequiredService<ILogger<ShardCaller>>().Escaped())
        {
            Authorizer = new CallAuthorizer(methods, provider, TimeProvider.System),
        };
    }

    private static void AddCallOptions(
        this IServiceCollection services, string space, Action<ShardCallOptions>? configure)
    {
        section.BindAll<ShardCallOptions>(services);
        services.AddOptions<ShardCallOptions>(space).Configure(configure ?? (_ => { })).ValidateOnStart();
    }

    private static ShardRouter RouterOf(IServiceProvider provider, string space, bool isHere)
    {
        if (provider.GetKeyedService<ShardRouter>(space) is { } router)
            return router;
        if (!isHere)
        {
            throw new InvalidOperationException(
                $"AddShardCalls(\"{space}\") needs the routing table of that namespace:"
                    + $" call AddShardRouter(\"{space}\"), too");
        }
        var routing = provider.GetRequiredKeyedService<HostRouting>(space);
        routing.Start();
        return routing.Router;
    }
}
