using System.Security.Cryptography;
using System.Text;

namespace Divvy.StorageFormats;

/// <summary>The values of an entity. All have its key. The state has the name of the type, and the others are named
/// <c>~divvy/TYPE/KIND/REST</c>, or <c>~divvy/TYPE/KIND:REST</c> (<see cref="ValueKinds"/>).</summary>
internal static class ValueNames
{
    /// <summary>Begins the rest of a mark that stands for a failure on its way back to the entity.</summary>
    public const string OwedOutcome = "outcome-";

    /// <summary>The rest of the <see cref="ValueKind.Last"/> that counts events.</summary>
    public const string LastEvent = "event";

    /// <summary>The rest of the one that counts the positions of the outbox.</summary>
    public const string LastMessage = "out";

    public const int MaxNameLength = 100;

    public const int DigestBytes = 16;

    /// <summary>The name of the record of an HTTP request.</summary>
    public static string Record { get; } = Of("", ValueKind.Request);

    /// <summary>Whether the application can give this name to a projection, a collection or a source.</summary>
    public static bool IsName(string name) => name.Length is > 0 and <= MaxNameLength
        && name.All(letter => char.IsLetterOrDigit(letter) || letter is '.' or '-' or '_');

    public static string Of(string type, ValueKind kind, string rest = "") => kind == ValueKind.KeyReceipt
        ? string.Concat(Bookkeeping.KeyReceiptPrefix, type, ".", rest)
        : string.Concat(Bookkeeping.Prefix, type, "/", ValueKinds.WordOf(kind), rest);

    /// <summary>Null: it is a state, or a value of the application.</summary>
    public static (string Type, ValueKind Kind, string Tail)? Parse(string name)
    {
        var kind = ValueKinds.Of(name);
        if (kind == ValueKind.Application)
            return null;
        if (kind == ValueKind.KeyReceipt)
        {
            var path = name[Bookkeeping.KeyReceiptPrefix.Length..];
            var dot = path.LastIndexOf('.');
            return (path[..Math.Max(0, dot)], kind, path[(dot + 1)..]);
        }

        var typeEnd = name.IndexOf('/', Bookkeeping.Prefix.Length);
        return (name[Bookkeeping.Prefix.Length..typeEnd], kind, name[(typeEnd + 1 + ValueKinds.WordOf(kind).Length)..]);
    }

    public static string Page(long tree, long number) => $"{Bookkeeping.PagePrefix}{tree:x16}.{number:x}";

    /// <summary>The part of a page's name that all pages of its tree share.</summary>
    public static string TreeOf(string page) => page[..(page.LastIndexOf('.') + 1)];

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
