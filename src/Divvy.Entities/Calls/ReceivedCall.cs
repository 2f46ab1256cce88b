using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Identifies the method and the arguments of a call at its owner, whichever version has sent it.</summary>
/// <param name="invocation">The call, in its stored form.</param>
internal sealed class ReceivedCall(Invocation invocation)
{
    private const int SeedBytes = 1 + sizeof(long);

    private (ByteString Sketch, ByteString Sorted)? sketches;

    public ByteString Hash => field ??= invocation.ToReceiptHash();

    /// <summary>Whether the other call is the same one, as another version or process has written it.</summary>
    public bool Agrees(ReceivedCall other, EntityTurn turn)
    {
        var (sketch, sorted) = other.SketchesIn(turn);
        return Agrees(sketch, sorted, turn);
    }

    /// <summary>Makes a receipt that of this call. The sketch must not make a reply too large to store.</summary>
    public Receipt Identify(Receipt receipt, EntityTurn turn)
    {
        receipt.RequestHash = Hash;
        receipt.RequestSketch = SketchesIn(turn).Sketch;
        receipt.SortedSketch = SketchesIn(turn).Sorted;
        if (receipt.CalculateSize() + SeedBytes <= turn.Context.Store.MaxValueBytes)
            return receipt;
        receipt.RequestSketch = ByteString.Empty;
        receipt.SortedSketch = ByteString.Empty;
        return receipt;
    }

    public bool Matches(Receipt receipt, EntityTurn turn) => receipt.RequestHash == Hash
        || Agrees(receipt.RequestSketch, receipt.SortedSketch, turn)
        || HashesWithoutDefaults(turn).Contains(receipt.RequestHash);

    private bool Agrees(ByteString sketch, ByteString sorted, EntityTurn turn) =>
        CallSketch.Agree(sketch, sorted, SketchesIn(turn).Sketch, SketchesIn(turn).Sorted);

    private (ByteString Sketch, ByteString Sorted) SketchesIn(EntityTurn turn) => sketches ??=
        SketchWriter.Write(invocation.Method, invocation, turn.Method?.StoredParameters, turn.Context.Serializer);

    /// <summary>A receipt without a sketch can be from before optional parameters were added.</summary>
    private IEnumerable<ByteString> HashesWithoutDefaults(EntityTurn turn)
    {
        var known = Math.Min(invocation.Arguments.Count, turn.Method?.ArgumentCount + 1 ?? 0);
        for (var count = invocation.RequiredArguments; count < known; count++)
        {
            var shorter = new Invocation { Method = invocation.Method };
            shorter.Arguments.AddRange(invocation.Arguments.Take(count));
            yield return shorter.ToReceiptHash();
        }
    }
}
