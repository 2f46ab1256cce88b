namespace Divvy.Node.Discovery;

/// <summary>Tells a node where the nodes of its service may be.</summary>
public interface INodeDiscovery
{
    /// <summary>The nodes' addresses now, the asking node's own included: <c>host:port</c>, or a host alone for the
    /// port that the asking node has. Called about once a second, one call at a time. When it throws, the node logs
    /// why and keeps the last list.</summary>
    ValueTask<IReadOnlyList<string>> FindAsync(CancellationToken cancellationToken);
}
