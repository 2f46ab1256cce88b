using Divvy.Node.Clustering;
using Divvy.Rpc;

namespace Divvy.Node;

/// <summary>What is behind a <see cref="ShardNode"/>: a member of a cluster, or a stand-in under test.</summary>
internal interface INodeRuntime
{
    string Name { get; }

    string Address { get; }

    /// <summary>Leads to the server of the application's hosts.</summary>
    IRpcChannel Channel { get; }

    /// <summary>Why the store cannot write; null: it can.</summary>
    string? DiskProblem { get; }

    /// <summary>Why the cluster cannot count on this node's member yet; null: it can, or the node has none.</summary>
    string? MemberLag { get; }

    /// <summary>Fails when the node cannot go on.</summary>
    Task Running { get; }

    /// <summary>Responds to a greeting that came to the application's port.</summary>
    NodeAnswer Answer(NodeCard? caller);

    /// <summary>Completes when the node is in its cluster.</summary>
    Task StartAsync(CancellationToken cancellationToken);

    void AnnounceStop();

    Task StopAsync(bool leaves);
}
