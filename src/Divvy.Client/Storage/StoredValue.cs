using System.Runtime.InteropServices;
using System.Text;
using Divvy.Records;
using Divvy.Rpc;

namespace Divvy.Client.Storage;

/// <summary>A value as the serializer wrote it. Its bytes never change.</summary>
internal sealed record StoredValue
{
    /// <summary>About what the store needs for a value besides its key and bytes.</summary>
    private const int Overhead = 256;

    /// <summary>An array, or the boxed end of a <see cref="ValueContent"/>.</summary>
    private object bytes;

    public StoredValue(byte[] bytes, long expiresMs) => (this.bytes, ExpiresMs) = (bytes, expiresMs);

    /// <summary>Unix time; 0: never.</summary>
    public long ExpiresMs { get; init; }

    public ReadOnlyMemory<byte> Memory => bytes switch
    {
        byte[] whole => whole,
        var part => (ReadOnlyMemory<byte>)part,
    };

    /// <summary>For entities, which keep the array. From then on the value is not shared with the store.</summary>
    public byte[] Bytes => bytes as byte[] ?? (byte[])(bytes = Memory.ToArray());

    /// <summary>A type that the bytes are known to fit without unknown members, which saves the check on later reads
    /// and writes.</summary>
    public Type? Fits { get; set; }

    /// <summary>The Unix time at which the value's work is due. Null: it is no work.</summary>
    public long? DueMs => DueTimes.Decode(ExpiresMs);

    /// <summary>A value that never expires, and that the owner finds when a time has come.</summary>
    /// <param name="bytes">Its bytes.</param>
    /// <param name="dueMs">Unix time. 0: at once.</param>
    /// <param name="purpose">What it is due for.</param>
    public static StoredValue Due(byte[] bytes, long dueMs = 0, DuePurpose purpose = DuePurpose.Work) =>
        new(bytes, DueTimes.Encode(dueMs, purpose));

    public static StoredValue CopyOf(ReadOnlySpan<byte> value, long expiresMs) =>
        value.Length < ValueContent.MinSharedBytes
            ? new(value.ToArray(), expiresMs)
            : Of(ValueContent.Create(value, expiresMs).AsMemory(^value.Length), expiresMs);

    /// <summary>Copies the value only if it would keep a larger buffer alive.</summary>
    public static StoredValue Of(ReadOnlyMemory<byte> value, long expiresMs)
    {
        if (ValueContent.Find(value, expiresMs) is not null)
            return new([], expiresMs) { bytes = value };
        var isWholeArray = MemoryMarshal.TryGetArray(value, out var part) && part.Count == part.Array!.Length;
        return new(isWholeArray ? part.Array! : value.ToArray(), expiresMs);
    }

    /// <summary>By content, because a value can be read from the store's table again.</summary>
    public bool Equals(StoredValue? other) =>
        other is not null && ExpiresMs == other.ExpiresMs && Memory.Span.SequenceEqual(other.Memory.Span);

    public override int GetHashCode() => HashCode.Combine(ExpiresMs, Memory.Length);

    /// <summary>Null: it holds no work.</summary>
    public StoredWork? ToWork(StateKey key, long nowMs) => StoredWork.Of(key.Key, key.Name, Memory.Span, DueMs, nowMs);

    public bool IsLive(long nowMs) => ExpiresMs == 0 || nowMs < ExpiresMs;

    /// <summary>What a value, or its deletion, counts towards the limits.</summary>
    public static int SizeOf(StateKey key, StoredValue? value) =>
        Overhead + Encoding.UTF8.GetByteCount(key.Key) + Encoding.UTF8.GetByteCount(key.Name)
        + (value?.Memory.Length ?? 0);
}
