using Divvy.Client.Hosting.Session;

namespace Divvy.Client.Hosting;

/// <summary>What a host needs from the node that it runs in, which is in another project.</summary>
internal interface IHostNode
{
    /// <summary>Why the node's member of the store cannot write; null: it can.</summary>
    string? StoreProblem { get; }

    /// <summary>Why that member is not ready; null: it is.</summary>
    string? MemberLag { get; }

    /// <summary>The <see cref="Rpc.Omissions"/> of its settings.</summary>
    IReadOnlyList<string> Omissions { get; }

    /// <summary>Creates what renews the session while the thread pool is starved; null: the node has no such path.
    /// </summary>
    IBlockingRenewer? CreateRenewer();
}
