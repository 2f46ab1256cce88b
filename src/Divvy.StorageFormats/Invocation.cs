using Google.Protobuf;

namespace Divvy.StorageFormats;

internal sealed partial class Invocation
{
    /// <summary>How many arguments a receiver must know.</summary>
    public int RequiredArguments => Arguments.Count - Math.Clamp(DefaultArguments, 0, Arguments.Count);

    /// <summary>Identifies the method and its arguments in a <c>Receipt</c>.</summary>
    public ByteString ToReceiptHash()
    {
        // Stored receipts have hashed only these two fields.
        var hasMore = DefaultArguments != 0 || Context is not null || LacksMarks;
        var hashed = hasMore ? new() { Method = Method, Arguments = { Arguments } } : this;
        return ByteString.CopyFrom(ValueNames.Digest(hashed.ToByteArray()));
    }
}
