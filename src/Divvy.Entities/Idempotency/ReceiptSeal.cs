using System.Security.Cryptography;
using System.Text;
using Divvy.Entities.Protocol;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Converts a receipt to its compact form and back (docs/design/decisions/0027). Pure.</summary>
/// <remarks>The compact form is the receipt as the deletion of its entity would leave it, plus the rest in encrypted
/// form. The deletion removes the entity's secret, so it erases any number of receipts with one write. The encryption
/// serves only that purpose: the secret is stored beside the receipts.</remarks>
internal static class ReceiptSeal
{
    public const int SecretBytes = 16;

    public const int HashBytes = 8;

    /// <summary>So many zeros are encrypted first. They show whether a secret is the right one.</summary>
    private const int CheckBytes = 4;

    /// <param name="receipt">A receipt of a call with a key.</param>
    /// <param name="name">The name of its value.</param>
    /// <param name="secret">Its entity's secret.</param>
    public static byte[] Pack(Receipt receipt, string name, ByteString secret)
    {
        var erased = receipt.Reply?.WithoutData();
        var hidden = new Receipt
        {
            Reply = erased is null ? null : receipt.Reply,
            RequestSketch = receipt.RequestSketch,
            SortedSketch = receipt.SortedSketch,
        };
        var plain = new byte[CheckBytes + hidden.CalculateSize()];
        hidden.WriteTo(plain.AsSpan(CheckBytes));
        // Until the call has succeeded, its identifiers are derived from the whole hash.
        var hash = receipt.RequestHash.Memory[..(receipt.Reply is null ? ^0 : HashBytes)];
        var open = new Receipt
        {
            Reply = erased ?? receipt.Reply,
            RequestHash = UnsafeByteOperations.UnsafeWrap(hash),
            Seed = receipt.Seed,
            OwnsJournal = receipt.OwnsJournal,
            Context = receipt.Context,
            Path = receipt.Path,
            Sealed = UnsafeByteOperations.UnsafeWrap(Transform(plain, name, secret)),
        };
        return open.ToByteArray();
    }

    /// <param name="stored">The compact form.</param>
    /// <param name="name">The name of its value.</param>
    /// <param name="secret">The entity's current secret; null: it has none.</param>
    public static Receipt Unpack(ReadOnlySpan<byte> stored, string name, ByteString? secret)
    {
        var receipt = Receipt.Parser.ParseFrom(stored);
        var plain = secret is null ? [] : Transform(receipt.Sealed.Span, name, secret);
        receipt.Sealed = ByteString.Empty;
        receipt.Once = new();
        if (plain.Length < CheckBytes || plain.AsSpan(0, CheckBytes).ContainsAnyExcept((byte)0))
            return receipt;
        var hidden = Receipt.Parser.ParseFrom(plain.AsSpan(CheckBytes));
        receipt.Reply = hidden.Reply ?? receipt.Reply;
        receipt.RequestSketch = hidden.RequestSketch;
        receipt.SortedSketch = hidden.SortedSketch;
        return receipt;
    }

    /// <summary>The secret has the form of a receipt's result, so every version removes it with its entity.</summary>
    public static byte[] StoreSecret(ByteString secret) =>
        new Receipt { Once = new(), Reply = new() { Result = secret } }.ToByteArray();

    /// <summary>Null: the entity was deleted.</summary>
    public static ByteString? ReadSecret(ReadOnlySpan<byte> stored) =>
        Receipt.Parser.ParseFrom(stored).Reply is { Result.Length: SecretBytes } reply ? reply.Result : null;

    /// <summary>Encrypts or decrypts with HMAC in counter mode, which adds no bytes.</summary>
    private static byte[] Transform(ReadOnlySpan<byte> bytes, string name, ByteString secret)
    {
        var result = new byte[bytes.Length];
        var label = Encoding.UTF8.GetBytes(name);
        SP800108HmacCounterKdf.DeriveBytes(secret.Span, HashAlgorithmName.SHA256, label, [], result);
        for (var index = 0; index < result.Length; index++)
            result[index] ^= bytes[index];
        return result;
    }
}
