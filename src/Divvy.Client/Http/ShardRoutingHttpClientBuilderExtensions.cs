using Divvy.Client.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Http;

/// <summary>Routes an HttpClient's requests to shards.</summary>
public static class ShardRoutingHttpClientBuilderExtensions
{
    /// <summary>Sends requests to the owners of their shards, using a namespace's router
    /// (<see cref="ShardRouterServiceCollectionExtensions.AddShardRouter"/>).</summary>
    /// <param name="builder">The client.</param>
    /// <param name="space">The namespace whose router to use, or null for the first one added.</param>
    /// <param name="configure">Deadlines and retries.</param>
    public static IHttpClientBuilder AddShardRouting(
        this IHttpClientBuilder builder, string? space = null, Action<ShardRoutingOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var options = builder.Services.AddOptions<ShardRoutingOptions>(builder.Name).ValidateOnStart();
        if (configure is not null)
            options.Configure(configure);
        builder.Services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IValidateOptions<ShardRoutingOptions>, ShardRoutingOptionsValidator>());
        // After every action that may replace the primary handler.
        builder.Services.PostConfigure<HttpClientFactoryOptions>(
            builder.Name, factory => factory.HttpMessageHandlerBuilderActions.Add(Multiplex));
        return builder.AddHttpMessageHandler(
            provider => new ShardRoutingHandler(RouterOf(provider), OptionsOf(provider)) { CanMultiplex = true });

        void Multiplex(HttpMessageHandlerBuilder chain)
        {
            if (OptionsOf(chain.Services).Multiplex)
                chain.PrimaryHandler = MultiplexingHandler.Around(chain.PrimaryHandler, RouterOf(chain.Services));
        }

        ShardRouter RouterOf(IServiceProvider provider) => space is null
            ? provider.GetRequiredService<ShardRouter>()
            : provider.GetRequiredKeyedService<ShardRouter>(space);

        ShardRoutingOptions OptionsOf(IServiceProvider provider) =>
            provider.GetRequiredService<IOptionsMonitor<ShardRoutingOptions>>().Get(builder.Name);
    }
}
