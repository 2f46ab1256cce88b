namespace Divvy.Streams.Consuming;

/// <summary>The processing phase of a shard that a worker holds.</summary>
public enum ShardPhase
{
    /// <summary>The processor is initializing.</summary>
    Initializing,

    /// <summary>Records are read and processed.</summary>
    Processing,

    /// <summary>A record stopped the shard (<see cref="PoisonAction.StopShard"/>).</summary>
    Stopped,

    /// <summary>The end of the shard was reached, and the lease is being finished.</summary>
    Ending,

    /// <summary>The lease is being released or was lost. The last processor calls are in progress.</summary>
    Leaving,
}
