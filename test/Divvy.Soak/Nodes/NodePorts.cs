using Divvy.TestKit;

namespace Divvy.Soak.Nodes;

/// <summary>The loopback ports of a node. It advertises only those of its proxies, so no other node can bypass them.</summary>
internal sealed record NodePorts(string Name)
{
    public int Node { get; } = FreePort.Probe();

    public int NodeProxy { get; } = FreePort.Probe();

    public int Application { get; } = FreePort.Probe();

    public int ApplicationProxy { get; } = FreePort.Probe();

    public int Admin { get; } = FreePort.Probe();

    public int DatabaseProxy { get; } = FreePort.Probe();

    public string[] Arguments =>
    [
        $"--urls=http://127.0.0.1:{Application}",
        $"--Divvy:Address=http://127.0.0.1:{ApplicationProxy}",
        $"--Divvy:Node:Name={Name}",
        $"--Divvy:Node:Listen=127.0.0.1:{Node}",
        $"--Divvy:Node:Address=127.0.0.1:{NodeProxy}",
        $"--Divvy:Node:Admin=127.0.0.1:{Admin}",
    ];
}
