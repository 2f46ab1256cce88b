using Google.Protobuf;

namespace Divvy.StorageFormats;

internal sealed partial class Invocation
{
    /// <summary>How many arguments a receiver must know.</summary>
    public int RequiredArguments => Arguments.Count - Math.Clamp(DefaultArguments, 0, Arguments.Count);

    /// <summary>An argument with the members that its sender does not know; null: it has none.</summary>
    public ByteString? FindWhole(int index) =>
        Whole?.Values.ElementAtOrDefault(index) is { IsEmpty: false } whole ? whole : null;

    public void SetWhole(int index, ByteString whole)
    {
        Whole ??= new();
        while (Whole.Values.Count <= index)
            Whole.Values.Add(ByteString.Empty);
        Whole.Values[index] = whole;
    }

    /// <summary>Identifies the method and its arguments in a <c>Receipt</c>.</summary>
    public ByteString ToReceiptHash()
    {
        // Stored receipts have hashed only these two fields.
        var hasMore = DefaultArguments != 0 || Context is not null || LacksMarks || Whole is not null;
        var hashed = hasMore ? new() { Method = Method, Arguments = { Arguments } } : this;
        return ByteString.CopyFrom(ValueNames.Digest(hashed.ToByteArray()));
    }
}
