using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Derives the receipt names and the causes of the new calls of one run, so that they differ from those of
/// earlier runs' calls. Reads no clock, not thread-safe.</summary>
internal sealed class CallNames(Journal journal)
{
    private readonly Dictionary<string, int> counts = [];
    private readonly Causes causes = new();

    /// <summary>Names the receipt of a caller's call that has a number among those to its target.</summary>
    public static string ReceiptName(int number, string caller) => ValueNames.Digest($"{number}/{caller}");

    /// <summary>Gives a call its <see cref="OutgoingCall.Ordinal"/>.</summary>
    public OutgoingCall Number(OutgoingCall call) => call with { Ordinal = causes.Count(KindOf(call)) };

    /// <summary>Names the receipt of the next call to a target. Calls are counted by target, because calls to different
    /// ones can start in any order.</summary>
    public string NextReceiptName(OutgoingCall call, string caller)
    {
        string name;
        do
        {
            var number = counts.GetValueOrDefault(call.Target);
            counts[call.Target] = number + 1;
            name = ReceiptName(number, caller);
        }
        while (journal.HasReceipt(name));

        return name;
    }

    /// <summary>Derives the cause of a new call.</summary>
    /// <param name="call">The call.</param>
    /// <param name="parent">The identifier of the turn or request; null: it has none that is unique.</param>
    public ByteString NextCause(OutgoingCall call, Guid? parent)
    {
        if (parent is null || call.Transport.OlderInstances.MayLackCauses)
            return ByteString.Empty;
        var next = Causes.Of(parent.Value, $"{call.Ordinal}/{KindOf(call)}");
        // An earlier run has made its calls in another order.
        while (journal.HasCause(next))
            next = Causes.Of(next.ToBase64());
        return next;
    }

    private static string KindOf(OutgoingCall call) => $"call/{call.Call.Invocation.Method}/{call.Target}";
}
