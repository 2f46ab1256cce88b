using Google.Protobuf;

namespace Divvy.StorageFormats;

internal sealed partial class Invocation
{
    /// <summary>Precedes the method of a message that an operator has dropped. No entity has such a method, so a
    /// version that does not know this parks the message instead of running it.</summary>
    public const string DroppedPrefix = "~dropped:";

    public bool IsDropped => Method.StartsWith(DroppedPrefix, StringComparison.Ordinal);

    /// <summary>The method as its sender has named it.</summary>
    public string SentMethod => IsDropped ? Method[DroppedPrefix.Length..] : Method;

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
