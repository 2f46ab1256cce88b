using Google.Protobuf;

namespace Divvy.Store.Recovery.EtcdSnapshots;

/// <summary>A field of one of the few protobuf messages that etcd stores and never sends.</summary>
/// <param name="Tag">The field's number.</param>
/// <param name="Number">The value of a varint field.</param>
/// <param name="Bytes">The value of a length-delimited field.</param>
internal readonly record struct ProtoField(int Tag, long Number = 0, ByteString? Bytes = null)
{
    /// <summary>The fields of a message, by their numbers.</summary>
    /// <exception cref="InvalidProtocolBufferException">It is not a message.</exception>
    public static ILookup<int, ProtoField> Read(ReadOnlyMemory<byte> message)
    {
        var fields = new List<ProtoField>();
        using var input = new CodedInputStream(message.ToArray());
        while (input.ReadTag() is not 0 and var tag)
        {
            var number = WireFormat.GetTagFieldNumber(tag);
            if (WireFormat.GetTagWireType(tag) == WireFormat.WireType.Varint)
                fields.Add(new(number, input.ReadInt64()));
            else if (WireFormat.GetTagWireType(tag) == WireFormat.WireType.LengthDelimited)
                fields.Add(new(number, Bytes: input.ReadBytes()));
            else
                input.SkipLastField();
        }
        return fields.ToLookup(field => field.Tag);
    }

    public static byte[] Write(params IEnumerable<ProtoField> fields)
    {
        var message = new MemoryStream();
        using (var output = new CodedOutputStream(message, bufferSize: 64))
        {
            foreach (var (tag, number, bytes) in fields)
            {
                output.WriteTag(tag, bytes is null ? WireFormat.WireType.Varint : WireFormat.WireType.LengthDelimited);
                if (bytes is null)
                    output.WriteInt64(number);
                else
                    output.WriteBytes(bytes);
            }
        }
        return message.ToArray();
    }
}
