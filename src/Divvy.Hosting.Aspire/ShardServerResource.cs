using Aspire.Hosting.ApplicationModel;

namespace Divvy.Hosting.Aspire;

/// <summary>A process of <c>divvy server</c> on the embedded store, listening on loopback.</summary>
public sealed class ShardServerResource : ExecutableResource
{
    internal const string GrpcName = "grpc";
    internal const string HttpName = "http";

    internal ShardServerResource(string name, string workingDirectory)
        : base(name, "dotnet", workingDirectory)
    {
    }

    /// <summary>The endpoint for instances, routers and etcd clients.</summary>
    public EndpointReference GrpcEndpoint => new(this, GrpcName);

    /// <summary>The admin API, the console and the metrics.</summary>
    public EndpointReference HttpEndpoint => new(this, HttpName);

    internal Dictionary<string, NamespaceRequest> Namespaces { get; } = [];

    /// <summary>False: its command is <c>divvy</c> itself.</summary>
    internal bool IsFetched { get; set; } = true;

    /// <summary>Null: in memory.</summary>
    internal string? DataDirectory { get; set; }

    /// <summary>Names the servers of a published application; null while the app host runs its own.</summary>
    internal ParameterResource? Deployed { get; init; }
}
