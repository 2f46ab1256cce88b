using Divvy.Coordination.Layout;
using Divvy.Node.Clustering;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Server;

namespace Divvy.Node;

/// <summary>A node under test. It opens no port and no file, so it cannot reach any other cluster.</summary>
internal sealed class InMemoryNode : INodeRuntime
{
    private readonly InMemoryServer? own;
    private readonly IReadOnlyList<(string Name, NamespaceConfig Config)> namespaces = [];

    /// <summary>A node that is a cluster by itself.</summary>
    public InMemoryNode(IReadOnlyList<(string Name, NamespaceConfig Config)> namespaces)
    {
        (this.namespaces, own) = (namespaces, new InMemoryServer());
        (Name, Channel) = ("test-node", new InProcessChannel(own.Services));
    }

    /// <summary>A node of a test cluster, which has the server and creates the namespaces.</summary>
    public InMemoryNode(string name, IRpcChannel channel) => (Name, Channel) = (name, channel);

    public string Name { get; }

    public string Address => $"{Name}.invalid:7400";

    public IRpcChannel Channel { get; }

    public string? DiskProblem => null;

    public string? MemberLag => null;

    public Task Running => Task.CompletedTask;

    public NodeAnswer Answer(NodeCard? caller) => new(
        new NodeCard(Name, Address, 0, new NodeRecord("test", 1) { Cluster = 1, Member = 1 })
        {
            Phase = NodePhase.Ready,
        },
        [new ClusterMember(1, Name, Address, true)],
        false);

    public Task StartAsync(CancellationToken cancellationToken) => Task.WhenAll(namespaces.Select(
        space => own!.Coordination.EnsureNamespaceAsync(space.Name, space.Config, cancellationToken)));

    public void AnnounceStop()
    {
    }

    public Task StopAsync(bool leaves) => own?.DisposeAsync().AsTask() ?? Task.CompletedTask;
}
