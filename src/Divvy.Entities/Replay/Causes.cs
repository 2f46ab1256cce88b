using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Derives the causes that one run of a turn or request passes to its calls, messages, timers and effects
/// (E28 in docs/design/entities.md). Reads no clock, not thread-safe.</summary>
/// <remarks>A cause contains nothing random. So if a restore has lost a chain of turns, and its first cause occurs
/// again, every turn and effect of the chain gets its former identifier.</remarks>
internal sealed class Causes
{
    private readonly Dictionary<(string Action, Address? Receiver), int> counts = [];

    /// <summary>The cause of something that its parent does only once.</summary>
    public static ByteString Of(Guid parent, string action) => Of($"{parent:N}/{action}");

    public static ByteString Of(string origin) =>
        ByteString.CopyFrom(ValueNames.Digest(Encoding.UTF8.GetBytes(origin)));

    /// <summary>The identifier of the turn or effect that a cause has at an entity.</summary>
    public static Guid IdOf(ByteString cause, string address) =>
        DerivedIds.Of([.. cause.Span, .. Encoding.UTF8.GetBytes(address)]);

    /// <summary>The cause of the occurrence that is due; empty: the timer has none. An interval is counted from the
    /// first occurrence, because a timer that is set again after a restore has later due times.</summary>
    public static ByteString OfOccurrence(StoredTimer timer) => timer.Cause.IsEmpty || timer.Schedule is null
        ? timer.Cause
        : Of($"{timer.Cause.ToBase64()}/{timer.DueTicks - timer.OriginTicks}");

    /// <summary>The cause of a request or call whose idempotency key has no record.</summary>
    /// <remarks>Nothing stored tells a repeat whose record was lost from a new use after the retention. So the cause
    /// includes the current period of time. A period is shorter than the retention, with a margin for clocks, so a
    /// new use never falls into the same one.</remarks>
    public static ByteString OfKey(string key, long nowMs, TimeSpan retention)
    {
        var periodMs = Math.Max(1, (long)retention.TotalMilliseconds / 8 * 7);
        return Of($"{periodMs}/{nowMs / periodMs}/{key}");
    }

    /// <summary>The same for an application that can have declared that no key is used again.</summary>
    public static ByteString OfKey(string key, long nowMs, TimeSpan retention, EntityOptions options) =>
        options.HasUniqueIdempotencyKeys ? Of($"unique/{key}") : OfKey(key, nowMs, retention);

    /// <summary>A number from a cause, which is never 0.</summary>
    public static long ToSeed(ByteString cause) =>
        BinaryPrimitives.ReadInt64LittleEndian(ValueNames.Digest(cause.Span)) | 1;

    /// <summary>The cause of the parent's next action of a kind. Each kind is counted apart, so that a run that also
    /// does other things gets the same causes for these.</summary>
    /// <param name="parent">The identifier of the turn or request.</param>
    /// <param name="action">The kind, with the method.</param>
    /// <param name="receiver">It is counted apart too, but is no part of the cause, so that a bundle compresses well.
    /// </param>
    public ByteString Next(Guid parent, string action, Address? receiver = null) =>
        Of(parent, $"{Count(action, receiver)}/{action}");

    /// <summary>Counts one more action of a kind, and returns its number.</summary>
    public int Count(string action, Address? receiver = null)
    {
        ref var count = ref CollectionsMarshal.GetValueRefOrAddDefault(counts, (action, receiver), out _);
        count++;
        return count;
    }
}
