using Divvy.Simulation.Disks;
using Divvy.Simulation.Stores;
using Divvy.Simulation.World;
using Divvy.Store.Wal;

namespace Divvy.Simulation.Nodes;

/// <summary>The host of a node: disks that stay, and processes that come and go.</summary>
internal sealed class NodeMachine(NodeRun run, string name)
{
    private NodeProcess? last;

    public string Name => name;

    public Platter RecordDisk { get; } = new(name, run.World.Fork($"record of {name}"));

    public Platter MemberDisk { get; } = new(name, run.World.Fork($"disk of {name}"));

    /// <summary>Its node is configured as memberless, and gets no disk.</summary>
    public bool NeverMember { get; init; }

    /// <summary>Null: the cluster has no zones.</summary>
    public string? Zone { get; init; }

    public bool HoldsMember => MemberDisk.Files(StoreMember.LogFolder).Any(file => WalSegment.Parse(file) is not null);

    public NodeProcess? Running => last is { IsUp: true } ? last : null;

    /// <summary>Its store holds a history that is not the cluster's, and has not dropped it yet.</summary>
    public bool IsForked { get; set; }

    /// <summary>No process starts on it any more.</summary>
    public bool IsRetired { get; set; }

    /// <summary>Its disks were replaced by copies.</summary>
    public bool WentBack { get; private set; }

    /// <summary>A machine with copies of this one's disks as they are now.</summary>
    public NodeMachine Copy(string newName)
    {
        var copy = new NodeMachine(run, newName) { Zone = Zone };
        copy.TakeDisksOf(this);
        return copy;
    }

    public void TakeDisksOf(NodeMachine other)
    {
        WentBack = true;
        RecordDisk.CopyFrom(other.RecordDisk);
        MemberDisk.CopyFrom(other.MemberDisk);
    }

    public void Start()
    {
        if (Running is not null || IsRetired)
            return;
        if (run.IsDiskless)
            ReplaceDisks();
        var skew = TimeSpan.FromSeconds(run.Random.Between(-run.MaxSkewSeconds, run.MaxSkewSeconds));
        var process = run.World.Start(name, new ClockFault(run.ClockOffset + skew, 0));
        try
        {
            last = new NodeProcess(run, this, process);
        }
        catch (IOException) when (!process.IsAlive)
        {
            // It was made to die in its first write.
        }
    }

    public void ReplaceDisks()
    {
        RecordDisk.Replace();
        MemberDisk.Replace();
    }

    public void HealDisks()
    {
        RecordDisk.Faults.Heal();
        MemberDisk.Faults.Heal();
    }
}
