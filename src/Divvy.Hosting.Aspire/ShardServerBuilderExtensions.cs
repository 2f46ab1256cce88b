using System.Reflection;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace Divvy.Hosting.Aspire;

/// <summary>Puts a Divvy server into an app host, and connects services to it.</summary>
public static class ShardServerBuilderExtensions
{
    private static readonly string version = typeof(ShardServerResource).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    /// <summary>Adds a server with its state in memory: the tool <c>divvy</c> in this package's version, from the app
    /// host's package sources. A published application gets the parameter <c>NAME-servers</c> in its place.</summary>
    /// <param name="builder">The app host's builder.</param>
    /// <param name="name">The resource's name.</param>
    /// <param name="httpPort">The port of the admin API and the console; null: a free one.</param>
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

    /// <summary>Creates a namespace before those who wait for the server start; one that exists stays as it is.
    /// </summary>
    /// <param name="server">The server.</param>
    /// <param name="name">The namespace.</param>
    /// <param name="shards">How many shards it has; null: 20.</param>
    /// <param name="standbys">Warm standbys of each shard; null: none.</param>
    /// <param name="sessionTtl">How long an instance may be silent, as at a breakpoint; null: 4 s.</param>
    /// <exception cref="ArgumentException">The namespace was named before.</exception>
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
            : throw new ArgumentException($"{server.Resource.Name} has the namespace '{name}' already.", nameof(name));
    }

    /// <summary>Keeps namespaces and values from run to run. A relative path begins at the app host's folder.</summary>
    public static IResourceBuilder<ShardServerResource> WithDataDirectory(
        this IResourceBuilder<ShardServerResource> server, string path)
    {
        ArgumentNullException.ThrowIfNull(server);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        server.Resource.DataDirectory = Path.GetFullPath(path, server.ApplicationBuilder.AppHostDirectory);
        return server;
    }

    /// <summary>Runs this <c>divvy</c>, a full path or a name on the PATH, and fetches none.</summary>
    public static IResourceBuilder<ShardServerResource> WithProgram(
        this IResourceBuilder<ShardServerResource> server, string program)
    {
        ArgumentNullException.ThrowIfNull(server);
        server.Resource.IsFetched = false;
        return server.WithCommand(program);
    }

    /// <summary>Tells a service where the server is: sets <c>Divvy:Servers</c>, which shard hosts and routers read.
    /// </summary>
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
