namespace Divvy.Client.Storage;

/// <summary>A value as an <see cref="IStateEngine"/> stores it.</summary>
/// <param name="Key">Its key and name.</param>
/// <param name="Value">The bytes, which nobody may change. In a batch, null deletes the value.</param>
/// <param name="ExpiresMs">When it expires, as Unix time in milliseconds, or 0 for never.</param>
public readonly record struct StateEntry(StateKey Key, ReadOnlyMemory<byte>? Value, long ExpiresMs = 0);
