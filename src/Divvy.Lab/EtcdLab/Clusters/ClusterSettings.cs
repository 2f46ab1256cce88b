namespace Divvy.Lab.EtcdLab.Clusters;

/// <summary>The lab's own cluster, and the command lines of its members.</summary>
/// <param name="Etcd">The program of the members; null: this one.</param>
/// <param name="QuotaBytes">Above this, puts are refused.</param>
internal sealed record ClusterSettings(string? Etcd, long QuotaBytes)
{
    /// <summary>etcd's default.</summary>
    public const long StandardQuota = 2L << 30;

    private const int HeartbeatMs = 250;
    private const int ElectionMs = 1250;
    private const string Token = "tkn";

    public bool TakesFreePorts { get; init; } = true;

    /// <summary>Flags of the bridges through which the members reach each other; null: they do so directly.</summary>
    public IReadOnlyList<string>? BridgeFlags { get; init; }

    public string[] Arguments(LabMember member, IEnumerable<LabMember> all, string folder)
    {
        var peers = string.Join(',', all.Select(one => $"{one.Name}={Advertised(one)}"));
        var (client, peer) = (LabMember.Url(member.Client), LabMember.Url(member.Peer));
        string[] alike = [$"--name={member.Name}", $"--data-dir={folder}", "--metrics=extensive"];
        if (Etcd is null)
        {
            return
            [
                "server", .. alike, $"--listen={member.Client}", $"--http={member.Admin}", $"--peer-listen={peer}",
                $"--peers={peers}", $"--cluster-token={Token}", $"--quota-bytes={QuotaBytes}",
                $"--heartbeat-interval={HeartbeatMs}ms", $"--election-timeout={ElectionMs}ms",
            ];
        }
        return
        [
            .. alike, $"--listen-client-urls={client}", $"--advertise-client-urls={client}",
            $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={Advertised(member)}",
            $"--initial-cluster={peers}", "--initial-cluster-state=new", $"--initial-cluster-token={Token}",
            $"--quota-backend-bytes={QuotaBytes}", "--logger=zap",
            $"--heartbeat-interval={HeartbeatMs}", $"--election-timeout={ElectionMs}",
        ];
    }

    private string Advertised(LabMember member) => LabMember.Url(BridgeFlags is null ? member.Peer : member.Bridge);
}
