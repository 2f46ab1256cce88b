namespace Divvy.Client.Hosting;

/// <summary>State that is transferred from a shard's owner to the next owner. It can be lost if either fails, so it
/// avoids a reload but does not replace durable storage.</summary>
/// <param name="State">The state. If it exceeds <see cref="ShardHostOptions.MaxHandOverBytes"/>, it is not sent, and
/// the next owner starts cold.</param>
public sealed record HandOver(ReadOnlyMemory<byte> State);
