using System.Buffers.Binary;
using Divvy.Consensus.Packing;

namespace Divvy.Consensus.Mvcc.Export;

/// <summary>Builds the frames of an export, one at a time in one buffer.</summary>
internal sealed class FrameWriter
{
    private byte[] lastKey = [];

    /// <summary>Takes the content of the frame that has begun.</summary>
    public PackedWriter Content { get; } = new(4096);

    public int Length => Content.Length;

    public void Begin(byte kind)
    {
        lastKey = [];
        Content.Clear();
        Content.Raw(stackalloc byte[ExportFormat.PrefixBytes]);
        Content.Byte(kind);
    }

    /// <summary>Fills in the length and the checksum. The frame is valid until the next one begins.</summary>
    public ReadOnlyMemory<byte> Finish()
    {
        var frame = Content.Written.Span;
        var content = frame[ExportFormat.PrefixBytes..];
        var hash = new StateHash();
        hash.AddRaw(content);
        BinaryPrimitives.WriteInt32LittleEndian(frame, content.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[sizeof(int)..], hash.Value);
        return Content.Written;
    }

    /// <summary>Writes a record. Its key leaves out the prefix that it shares with the frame's last key.</summary>
    public void Write(KeyRecord record)
    {
        var key = record.History.Key;
        var shared = lastKey.AsSpan().CommonPrefixLength(key);
        lastKey = key;
        Content.Count(shared);
        Content.Bytes(key.AsSpan(shared));
        Content.Byte((byte)((record.IsTombstone ? ExportFormat.TombstoneFlag : 0)
            | (record.Lease != 0 ? ExportFormat.LeaseFlag : 0)));
        Content.Count(record.ModRevision);
        Content.Count(record.SubRevision);
        if (record.IsTombstone)
            return;
        Content.Count(record.ModRevision - record.CreateRevision);
        Content.Count(record.Version);
        if (record.Lease != 0)
            Content.FixedSigned(record.Lease);
        Content.Bytes(record.Octets);
    }
}
