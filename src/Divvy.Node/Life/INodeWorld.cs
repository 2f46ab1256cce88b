using Divvy.Node.Clustering;
using Divvy.Rpc;
using Divvy.Store;
using Divvy.Store.Disk;
using Microsoft.Extensions.Logging;

namespace Divvy.Node.Life;

/// <summary>All that a node has of the outside: the seam where the simulator puts its own.</summary>
internal interface INodeWorld
{
    TimeProvider Time { get; }

    Random Random { get; }

    ILogger Logger { get; }

    /// <summary>Where the node's record is; null: it never takes a member, and stores nothing.</summary>
    IDisk? Disk { get; }

    /// <summary>Whether there is the data of a member of the store.</summary>
    bool HoldsMember { get; }

    /// <summary>Puts that data out of the way, all of it or none.</summary>
    void DiscardMember();

    /// <summary>Opens the store and makes a server on it, which is not started.</summary>
    Task<NodeServer> OpenAsync(EmbeddedStoreOptions store, CancellationToken cancellationToken);

    /// <summary>Protects the node port with the database's secret, unless the node has its own.</summary>
    void UseSecret(string secret);

    /// <summary>Waits until the application's build may serve the stored data, which needs a serving node.</summary>
    Task WaitForAdmissionAsync(CancellationToken cancellationToken);

    /// <summary>Null: no node answers there.</summary>
    Task<NodeAnswer?> GreetAsync(string address, NodeCard own, CancellationToken cancellationToken);

    /// <summary>Handles the calls that come to the node port with these services from now on.</summary>
    void Serve(RpcServices services);

    /// <summary>Creates a channel to another node's port. The caller disposes it.</summary>
    IRpcChannel Connect(string address);
}
