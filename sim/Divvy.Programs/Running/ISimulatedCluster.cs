namespace Divvy.Programs.Running;

/// <summary>What only a simulated cluster can do.</summary>
public interface ISimulatedCluster : ICluster
{
    /// <summary>The memory that the running nodes hold for entities and their queues.</summary>
    long EntityBytes { get; }

    /// <summary>Sets all clocks ahead at one instant.</summary>
    void AdvanceClocks(TimeSpan time);

    /// <summary>Replaces the cluster with an empty one, whose work waits until it is resumed.</summary>
    void Replace();
}
