namespace Divvy.Node.Discovery;

/// <summary>Finds the addresses of the nodes of a service.</summary>
public interface INodeDiscovery
{
    /// <summary>Returns the current addresses of all nodes, including this one, as <c>host:port</c>. A host without a
    /// port uses this node's port. Called about once a second, never concurrently. If it throws, the node logs the
    /// error and keeps the last list.</summary>
    ValueTask<IReadOnlyList<string>> FindAsync(CancellationToken cancellationToken);
}
