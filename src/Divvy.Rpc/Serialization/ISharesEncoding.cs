using Google.Protobuf;

namespace Divvy.Rpc.Serialization;

/// <summary>A message with a repeated field that is often the same as in other messages, and is then encoded once.
/// </summary>
internal interface ISharesEncoding
{
    /// <summary>The message without that field, and the encoded parts of the field. Null: it is encoded as
    /// usual.</summary>
    (IMessage Head, List<byte[]> Tail)? Split();
}
