using System.Security.Cryptography;
using System.Text;

namespace Divvy.Records;

/// <summary>The values of an entity. All have its key. The state has the name of the type, and the others are named
/// <c>~divvy/TYPE/KIND/REST</c>, or <c>~divvy/TYPE/KIND:REST</c> for the kinds of
/// <see cref="Bookkeeping.HasColon"/>.</summary>
internal static class ValueNames
{
    /// <summary>A <c>ReceiptPage</c> for each page of a caller's slots.</summary>
    public const string Slot = "slot";

    /// <summary>An <c>EntityReply</c> for each slot whose reply does not fit into its page.</summary>
    public const string Reply = "reply";

    /// <summary>A <c>Receipt</c> for each <c>Once</c>.</summary>
    public const string Once = "once";

    /// <summary>A <see cref="StoredTimer"/> for each name. Due when it fires.</summary>
    public const string Timer = "timer";

    /// <summary>An <see cref="Envelope"/> for each receiver's digest and position. Due when it is sent.</summary>
    public const string Outbox = "out";

    /// <summary>A <c>Mark</c> for each sender's digest. Due when the sender is probed.</summary>
    public const string Mark = "from";

    /// <summary>A <see cref="Records.Parked"/> for each identifier.</summary>
    public const string Parked = "parked";

    /// <summary>An empty value for each parked message that an operator wants retried. Due at once.</summary>
    public const string Retry = "retry";

    /// <summary>An event for each sequence number.</summary>
    public const string Event = "event";

    /// <summary>A <c>Counter</c> for the kinds <see cref="Outbox"/> and <see cref="Event"/>.</summary>
    public const string Last = "last";

    /// <summary>A <c>JournalPage</c> for each lane, turn and page number, and the epoch of a lane.</summary>
    public const string Run = "run";

    /// <summary>A new state with random values that was read, but not yet written.</summary>
    public const string Draft = "draft";

    /// <summary>A <c>RequestRecord</c>. It has no type, and its key is the digest of the caller and the
    /// idempotency key.</summary>
    public const string Request = "request";

    /// <summary>A <c>JournalPage</c> of a request for each page number.</summary>
    public const string Step = "step";

    /// <summary>A part of a large response.</summary>
    public const string Body = "body";

    /// <summary>A <see cref="Message"/> for each effect (<see cref="EffectNames"/>). When the effect has ended, the
    /// message for its handler takes its place. Due when either runs.</summary>
    public const string Effect = "effect";

    /// <summary>A <c>ChangeMark</c> for each projection. Due while the projection may lack a change.</summary>
    public const string Change = "change";

    /// <summary>A <see cref="FillRecord"/> for each projection. It has no type.</summary>
    public const string Fill = "fill";

    /// <summary>A <c>CollectionRoot</c> for each collection. Its pages have names without a type.</summary>
    public const string Items = "items";

    /// <summary>A <c>Trash</c> for each collection that was cleared while it had pages. Due at once.</summary>
    public const string Trash = "trash";

    /// <summary>A <see cref="BundleQueue"/> without a rest, which is due at once, and a <c>Bundle</c> for each of its
    /// positions.</summary>
    public const string Bundle = "bundle";

    /// <summary>An <c>ErasureState</c> while a deletion is incomplete. Due at once.</summary>
    public const string Erase = "erase";

    /// <summary>A <c>Counter</c> with the Unix time until which an entity that can expire counts as used.</summary>
    public const string Idle = "idle";

    /// <summary>A <see cref="SourceCheckpoint"/>, or the identity of the stream that uses a plain name. It has no type.
    /// </summary>
    public const string Source = "source";

    /// <summary>An <see cref="ArgumentPart"/>. It has no type. Due when its receiver is probed.</summary>
    public const string Part = "part";

    /// <summary>A <c>Counter</c> with the entity's incarnation, while work of a former one can have an outcome. Due
    /// when that is checked.</summary>
    public const string Incarnation = "incarnation";

    /// <summary>A <see cref="Records.Cleanup"/>. Due at once.</summary>
    public const string Cleanup = "cleanup";

    /// <summary>Begins the rest of a <see cref="Mark"/> that stands for a failure on its way back to the entity.
    /// </summary>
    public const string OwedOutcome = "outcome-";

    public const int MaxNameLength = 100;

    public const int DigestBytes = 16;

    /// <summary>Whether the application can give this name to a projection, a collection or a source.</summary>
    public static bool IsName(string name) => name.Length is > 0 and <= MaxNameLength
        && name.All(letter => char.IsLetterOrDigit(letter) || letter is '.' or '-' or '_');

    public static string Of(string type, string kind, string rest = "") =>
        string.Concat(Bookkeeping.Prefix, type, "/", kind, Bookkeeping.HasColon(kind) ? ":" : "/", rest);

    /// <summary>Null: it is a state, or a value of the application.</summary>
    public static (string Type, string Kind, string Tail)? Parse(string name)
    {
        if (!name.StartsWith(Bookkeeping.Prefix, StringComparison.Ordinal))
            return null;
        return name[Bookkeeping.Prefix.Length..].Split('/', 3) switch
        {
            [var type, var kind, var rest] => (type, kind, rest),
            [var type, var both] when both.Split(':', 2) is [var kind, var rest] && Bookkeeping.HasColon(kind) =>
                (type, kind, rest),
            _ => null,
        };
    }

    public static string Page(long tree, long number) => $"{Bookkeeping.PagePrefix}{tree:x16}.{number:x}";

    /// <summary>Sorts as the number does.</summary>
    public static string Position(long number) => $"{number:x16}";

    public static string Digest(string text)
    {
        Span<byte> buffer = stackalloc byte[256];
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        var fits = Encoding.UTF8.TryGetBytes(text, buffer, out var length);
        SHA256.HashData(fits ? buffer[..length] : Encoding.UTF8.GetBytes(text), hash);
        return Convert.ToHexStringLower(hash[..DigestBytes]);
    }

    public static ReadOnlySpan<byte> Digest(ReadOnlySpan<byte> bytes) => SHA256.HashData(bytes).AsSpan(0, DigestBytes);
}
