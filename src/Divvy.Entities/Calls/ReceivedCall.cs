using Divvy.Core.Keys;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Identifies the method and the arguments of a call at its owner, whichever version has sent it.</summary>
/// <param name="invocation">The call, in its stored form.</param>
/// <param name="key">Its idempotency key, or that of the HTTP request whose only call it is; null: it has none.</param>
internal sealed class ReceivedCall(Invocation invocation, Once? key = null)
{
    private const int SeedBytes = 1 + sizeof(long);

    private (ByteString Sketch, ByteString Sorted)? sketches;

    public ByteString Hash => field ??= invocation.ToReceiptHash();

    /// <summary>A repeat gets its result without passing the entity's filters, so it must have the same context.
    /// </summary>
    private ulong ContextDigest
    {
        get
        {
            if (key is not { IsOfRequest: true } request || invocation.Context is not { } context)
                return key?.Credentials ?? 0;
            if (context is { HasTenant: false, HasUser: false, Values.Count: 0 })
                return request.Credentials;
            var values = context.Values.OrderBy(one => one.Key, StringComparer.Ordinal);
            string[] parts = [context.Tenant, context.User, .. values.SelectMany(one => new[] { one.Key, one.Value })];
            return KeyHash.Of($"{request.Credentials}/{string.Concat(parts.Select(one => $"{one.Length}:{one}"))}") | 1;
        }
    }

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
        receipt.Context = ContextDigest;
        receipt.Path = key?.Path ?? 0;
        receipt.RequestSketch = SketchesIn(turn).Sketch;
        receipt.SortedSketch = SketchesIn(turn).Sorted;
        if (receipt.CalculateSize() + SeedBytes <= turn.Context.Store.MaxValueBytes)
            return receipt;
        receipt.RequestSketch = ByteString.Empty;
        receipt.SortedSketch = ByteString.Empty;
        return receipt;
    }

    public bool Matches(Receipt receipt, EntityTurn turn)
    {
        // An earlier release sends and stores no credentials with the key of a call.
        var isUnknown = key is { IsOfRequest: false } && (receipt.Context == 0 || key.Credentials == 0);
        if (receipt.Context != ContextDigest && !isUnknown)
            return false;
        return HasHash(receipt, Hash)
            || Agrees(receipt.RequestSketch, receipt.SortedSketch, turn)
            || HashesWithoutDefaults(turn).Any(hash => HasHash(receipt, hash));
    }

    /// <summary>A compact receipt has only the beginning of a hash.</summary>
    private static bool HasHash(Receipt receipt, ByteString hash) =>
        receipt.RequestHash.Length >= ReceiptSeal.HashBytes && hash.Span.StartsWith(receipt.RequestHash.Span);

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
