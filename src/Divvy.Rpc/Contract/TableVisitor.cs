namespace Divvy.Rpc;

/// <summary>Looks at one value of a table, while the store's lock is held. False ends the read.</summary>
/// <param name="key">Its <see cref="TableKey"/>.</param>
/// <param name="content">Its <see cref="ValueContent"/>. Below <see cref="ValueContent.MinSharedBytes"/>, it is valid
/// only during the call.</param>
internal delegate bool TableVisitor(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> content);
