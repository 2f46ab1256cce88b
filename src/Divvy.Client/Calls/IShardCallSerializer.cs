using System.Buffers;

namespace Divvy.Client.Calls;

/// <summary>Serializes requests and replies. Callers and owners must use the same serializer. Thread-safe.</summary>
public interface IShardCallSerializer
{
    /// <summary>Writes a value.</summary>
    void Write<T>(IBufferWriter<byte> output, T value);

    /// <summary>Reads a value. The input is valid only until this method returns.</summary>
    T Read<T>(ReadOnlySpan<byte> input);
}
