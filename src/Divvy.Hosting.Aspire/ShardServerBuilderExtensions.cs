using System.Reflection;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace Divvy.Hosting.Aspire;

/// <summary>Extension methods that add a Divvy server to an app host and connect services to it.</summary>
public static class ShardServerBuilderExtensions
{
    private static readonly string version = typeof(ShardServerResource).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    /// <summary>Adds a server that keeps its state in memory. It runs this package's version of the <c>divvy</c> tool
    /// from the app host's package sources. When published, it is replaced by the parameter
    /// <c>NAME-servers</c>.</summary>
    /// <param name="builder">The app host's builder.</param>
    /// <param name="name">The resource's name.</param>
    /// <param name="httpPort">The port of the admin API and the console, or null for a free port.</param>
    public static IResourceBuilder<ShardServerResource> AddDivvy(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int? httpPort = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var server = new ShardServerResource(name, builder.AppHostDirectory)
        {
            Deployed = builder.ExecutionContext.IsPublishMode ? builder.AddParameter($"{name}-servers").Resource : null,
        };
        return builder.AddResource(server)
            .WithHttpEndpoint(name: ShardServerResource.GrpcName)
            .WithHttpEndpoint(httpPort, name: ShardServerResource.HttpName)
            .WithUrlForEndpoint(
                ShardServerResource.GrpcName, url => url.DisplayLocation = UrlDisplayLocation.DetailsOnly)
            .WithUrlForEndpoint(ShardServerResource.HttpName, url => url.Url = "/console")
            .WithArgs(context => Arguments(server).ForEach(context.Args.Add))
            .WithHttpHealthCheck("/ready", endpointName: ShardServerResource.HttpName)
            .WithOtlpExporter()
            .OnResourceReady(CreateNamespacesAsync)
            .ExcludeFromManifest();
    }

    /// <summary>Creates a namespace, unless it exists, before the resources that wait for the server start.</summary>
    /// <param name="server">The server.</param>
    /// <param name="name">The namespace.</param>
    /// <param name="shards">The number of shards. Default: 20.</param>
    /// <param name="standbys">The number of standbys per shard. Default: none.</param>
    /// <param name="sessionTtl">How long an instance can be unresponsive, as at a breakpoint.
    /// Default: 4 seconds.</param>
    /// <exception cref="ArgumentException">The namespace was already added.</exception>
    public static IResourceBuilder<ShardServerResource> WithNamespace(
        this IResourceBuilder<ShardServerResource> server,
        string name,
        int? shards = null,
        int? standbys = null,
        TimeSpan? sessionTtl = null)
    {
        ArgumentNullException.ThrowIfNull(server);
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        var request = new NamespaceRequest(name, shards, standbys, (long?)sessionTtl?.TotalMilliseconds);
        return server.Resource.Namespaces.TryAdd(name, request)
            ? server
            : throw new ArgumentException($"{server.Resource.Name} already has the namespace '{name}'.", nameof(name));
    }

    /// <summary>Persists namespaces and values across runs. A relative path starts at the app host's
    /// directory.</summary>
    public static IResourceBuilder<ShardServerResource> WithDataDirectory(
        this IResourceBuilder<ShardServerResource> server, string path)
    {
        ArgumentNullException.ThrowIfNull(server);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        server.Resource.DataDirectory = Path.GetFullPath(path, server.ApplicationBuilder.AppHostDirectory);
        return server;
    }

    /// <summary>Runs the specified <c>divvy</c> (a full path or a name on the PATH) instead of downloading
    /// one.</summary>
    public static IResourceBuilder<ShardServerResource> WithProgram(
        this IResourceBuilder<ShardServerResource> server, string program)
    {
        ArgumentNullException.ThrowIfNull(server);
        server.Resource.IsFetched = false;
        return server.WithCommand(program);
    }

    /// <summary>Sets <c>Divvy:Servers</c> for a service, so that its shard hosts and routers find the server.</summary>
    public static IResourceBuilder<TService> WithReference<TService>(
        this IResourceBuilder<TService> service, IResourceBuilder<ShardServerResource> server)
        where TService : IResourceWithEnvironment
    {
        ArgumentNullException.ThrowIfNull(server);
        var address = (object?)server.Resource.Deployed ?? server.Resource.GrpcEndpoint;
        return service.WithReferenceRelationship(server.Resource)
            .WithEnvironment(context => context.EnvironmentVariables["Divvy__Servers"] = address);
    }

    private static List<object> Arguments(ShardServerResource server) =>
    [
        .. server.IsFetched ? ["tool", "exec", $"divvy@{version}", "--yes", "--"] : Array.Empty<string>(),
        "server", "--id", server.Name,
        "--listen", server.GrpcEndpoint.Property(EndpointProperty.TargetPort),
        "--http", server.HttpEndpoint.Property(EndpointProperty.TargetPort),
        .. server.DataDirectory is { } folder ? ["--data-dir", folder] : Array.Empty<string>(),
    ];

    private static async Task CreateNamespacesAsync(
        ShardServerResource server, ResourceReadyEvent ready, CancellationToken cancellationToken)
    {
        using var admin = new HttpClient { BaseAddress = new Uri(server.HttpEndpoint.Url) };
        foreach (var space in server.Namespaces.Values)
            await space.EnsureAsync(admin, cancellationToken);
    }
}
