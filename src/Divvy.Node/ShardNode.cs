using Divvy.Node.Clustering;
using Divvy.Node.Life;
using Divvy.Node.Network;
using Divvy.Server;
using Microsoft.AspNetCore.Http;

namespace Divvy.Node;

/// <summary>The node in this process. <c>AddShardNode</c> registers it as a singleton. Thread-safe.</summary>
public sealed class ShardNode : IAsyncDisposable
{
    /// <summary>The path of the endpoint where nodes exchange their identity and cluster state.</summary>
    public const string GreetingPath = GreetingEndpoint.Path;

    private readonly Lazy<Task> stopped;

    internal ShardNode(INodeRuntime runtime, bool leaveOnStop) =>
        (Runtime, LeaveOnStop, stopped) = (runtime, leaveOnStop, new(() => runtime.StopAsync(LeaveOnStop)));

    /// <summary>The node name, which is also its instance ID.</summary>
    public string Name => Runtime.Name;

    /// <summary>The address at which other nodes reach this node.</summary>
    public string Address => Runtime.Address;

    /// <summary>The cluster ID, or 0 if the node has not found its cluster yet.</summary>
    public ulong ClusterId => Runtime.Answer(null).Card.Record.Cluster;

    /// <summary>The cluster members that this node knows. Empty while it is not in its cluster.</summary>
    public IReadOnlyList<ClusterMember> Members => Runtime.Answer(null).Members;

    /// <summary>Whether this node has a member of the store. False on a memberless node, which holds only the values of
    /// its own shards. It can change while the node runs.</summary>
    public bool IsMember => Runtime.Answer(null).Card.Record.Member != 0;

    /// <summary>See <see cref="ShardNodeOptions.LeaveOnStop"/>. Can be changed until the application stops.</summary>
    public bool LeaveOnStop { get; set; }

    internal INodeRuntime Runtime { get; }

    /// <inheritdoc cref="Client.Hosting.IHostNode.Omissions"/>
    internal IReadOnlyList<string> Omissions { get; init; } = [];

    internal NodeLoop Loop => ((ClusterNode)Runtime).Loop;

    /// <summary>The server behind the admin port; null until the node is a member.</summary>
    internal ShardServer? Server => ((ClusterNode)Runtime).Server;

    /// <summary>Handles requests to <see cref="GreetingPath"/>. Map it if peers are listed by their application ports.
    /// Anyone who can reach it can join the cluster. With <see cref="ShardNodeOptions.Tls"/> or a secret, it only lists
    /// the members.</summary>
    public Task AnswerGreetingAsync(HttpContext http) => GreetingEndpoint.AnswerAsync(http, Runtime.Answer);

    public ValueTask DisposeAsync() => new(stopped.Value);
}
