namespace Divvy.Store.Bolt;

/// <summary>A key of a bucket, and its value.</summary>
internal readonly record struct BoltEntry(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);
