namespace Divvy.Lab.EtcdLab.Clusters;

/// <summary>A member of the lab's own cluster, with its ports on loopback.</summary>
internal sealed record LabMember(string Name, int Client, int Peer, int Failpoints, int Admin, int Bridge, int Control)
{
    public const int Count = 3;
    public const int PortsEach = 6;

    /// <summary>Names, client ports and failpoint ports are those of the etcd metrics lab's guide.</summary>
    public static IReadOnlyList<LabMember> Known { get; } =
    [
        new("etcd-1", 2379, 2380, 11180, 11181, 11111, 11112),
        new("etcd-2", 22379, 22380, 21180, 21181, 21111, 21112),
        new("etcd-3", 32379, 32380, 31180, 31181, 31111, 31112),
    ];

    public int[] Ports => [Client, Peer, Failpoints, Admin, Bridge, Control];

    /// <summary>The same members on ports in a row.</summary>
    public static IReadOnlyList<LabMember> From(int firstPort) =>
    [
        .. from member in Known.Index()
           let port = firstPort + (member.Index * PortsEach)
           select new LabMember(member.Item.Name, port, port + 1, port + 2, port + 3, port + 4, port + 5),
    ];

    public static string Url(int port) => $"http://127.0.0.1:{port}";
}
