using Divvy.Streams.Kinesis;

namespace Divvy.Lab.Streams.Production;

/// <summary>Writes a batch to a stream, as <see cref="IKinesisClient.PutRecordsAsync"/> does.</summary>
internal delegate Task PutRecords(string stream, IReadOnlyList<PutEntry> entries, CancellationToken cancellationToken);
