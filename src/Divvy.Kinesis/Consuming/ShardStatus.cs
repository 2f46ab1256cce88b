using Divvy.Core.Streams;

namespace Divvy.Streams.Consuming;

/// <summary>A worker's progress on a shard that it holds.</summary>
/// <param name="Stream">The stream's name.</param>
/// <param name="Shard">The shard's id.</param>
/// <param name="Phase">The processing phase.</param>
/// <param name="Written">The last checkpoint that was written.</param>
/// <param name="BehindLatest">How far reading lags behind the newest record. Null before the first read.</param>
/// <param name="Records">The number of records processed in this lease term.</param>
/// <param name="BufferedBytes">The size of the records that are read but not yet processed.</param>
public sealed record ShardStatus(
    string Stream,
    string Shard,
    ShardPhase Phase,
    Checkpoint Written,
    TimeSpan? BehindLatest,
    long Records,
    long BufferedBytes);
