using Divvy.Consensus.Mvcc;
using Divvy.Consensus.Packing;

namespace Divvy.Store.Commands;

/// <summary>The form that the commands of value tables have in the log (<see cref="CommandCodec"/>).</summary>
internal static class ValueCommandCodec
{
    public static void Write(PackedWriter writer, MoveValuesCommand move)
    {
        writer.Byte((byte)CommandKind.MoveValues);
        writer.Bytes(move.Prefix.Span);
        writer.Count(move.MaxKeys);
    }

    public static void Write(PackedWriter writer, WriteValuesCommand write)
    {
        writer.Byte((byte)CommandKind.WriteValues);
        writer.Bytes(write.Prefix.Span);
        writer.Bytes(write.RecordKey.Span);
        writer.Signed(write.RecordRevision);
        writer.Bytes(write.StampKey.Span);
        writer.Bytes(write.Stamp.Span);
        writer.Count(write.Changes.Length);
        foreach (var (key, content) in write.Changes)
        {
            writer.Bytes(key.Span);
            writer.Flag(content is not null);
            if (content is { } bytes)
                writer.Bytes(bytes.Span);
        }
    }

    public static MoveValuesCommand ReadMove(ref PackedReader reader)
    {
        var prefix = reader.Memory();
        if (prefix.IsEmpty)
            throw new InvalidDataException("a value table has no prefix");
        return new MoveValuesCommand(prefix, (int)reader.AtMost(int.MaxValue));
    }

    public static WriteValuesCommand ReadWrite(ref PackedReader reader)
    {
        var prefix = reader.Memory();
        var recordKey = reader.Memory();
        var recordRevision = reader.Signed();
        var stampKey = reader.Memory();
        var stamp = reader.Memory();
        var changes = new (ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte>? Content)[reader.Count()];
        foreach (ref var change in changes.AsSpan())
        {
            change.Key = reader.Memory();
            if (change.Key.Length is < TableKeys.HashBytes or > TableKeys.MaxBytes)
                throw new InvalidDataException($"a value has a key of {change.Key.Length} bytes");
            if (reader.Flag())
                change.Content = reader.Memory();
        }

        return new WriteValuesCommand(prefix, recordKey, recordRevision, stampKey, stamp, changes);
    }
}
