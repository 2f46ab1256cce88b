using Divvy.Client.Hosting;
using Divvy.Client.Hosting.Session;

namespace Divvy.Node;

/// <summary>Shows a node to the hosts that run in it.</summary>
internal sealed class HostNode(ShardNode node) : IHostNode
{
    public string? StoreProblem => node.Runtime.DiskProblem;

    public string? MemberLag => node.Runtime.MemberLag;

    public IReadOnlyList<string> Omissions => node.Omissions;

    public IBlockingRenewer? CreateRenewer() => (node.Runtime as ClusterNode)?.CreateRenewer();
}
