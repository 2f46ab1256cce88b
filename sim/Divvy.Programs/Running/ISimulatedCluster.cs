using Divvy.Programs.Recording;

namespace Divvy.Programs.Running;

/// <summary>What only a simulated cluster can do.</summary>
public interface ISimulatedCluster : ICluster
{
    /// <summary>The memory that the running nodes hold for the objects of entities.</summary>
    long EntityBytes { get; }

    /// <summary>Whether the engine still has values that have expired, which no export shows.</summary>
    Task<bool> HasExpiredValuesAsync();

    /// <summary>Sends an HTTP request whose handler makes one call, with a key. It does not throw.</summary>
    /// <param name="node">Any number from 0, which chooses among the running nodes.</param>
    /// <param name="entity">The entity that it calls.</param>
    /// <param name="key">Its idempotency key.</param>
    /// <param name="job">The client's block.</param>
    /// <param name="isAtEntity">Whether the endpoint keeps its keys at that entity, and not in records.</param>
    Task<Response> RequestSingleCallAsync(int node, string entity, string key, Job job, bool isAtEntity);

    /// <summary>Sets all clocks ahead at one instant.</summary>
    void AdvanceClocks(TimeSpan time);

    /// <summary>Replaces the cluster with an empty one, whose work and clients wait until it is resumed.</summary>
    void Replace();
}
