using System.Security.Cryptography;
using Divvy.Client.Storage;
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

    /// <summary>A stored secret whose bytes are all 255, which no other byte of it is.</summary>
    private static readonly byte[] secretForm = StoreSecret([.. Enumerable.Repeat(byte.MaxValue, SecretBytes)]);

    private static ReadOnlySpan<byte> SecretHead => secretForm.AsSpan(0, secretForm.IndexOf(byte.MaxValue));

    /// <param name="receipt">A receipt of a call with a key.</param>
    /// <param name="name">The name of its value.</param>
    /// <param name="secret">Its entity's secret.</param>
    public static byte[] Pack(Receipt receipt, string name, ReadOnlySpan<byte> secret)
    {
        var erased = receipt.Reply?.WithoutData();
        var hidden = new Receipt
        {
            Reply = erased is null ? null : receipt.Reply,
            RequestSketch = receipt.RequestSketch,
            SortedSketch = receipt.SortedSketch,
        };
        var bytes = new byte[CheckBytes + hidden.CalculateSize()];
        hidden.WriteTo(bytes.AsSpan(CheckBytes));
        Transform(bytes, name, secret);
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
            Sealed = UnsafeByteOperations.UnsafeWrap(bytes),
        };
        var packed = new byte[open.CalculateSize()];
        open.WriteTo(packed.AsSpan());
        return packed;
    }

    /// <param name="stored">The compact form.</param>
    /// <param name="name">The name of its value.</param>
    /// <param name="secret">The entity's current secret; empty: it has none.</param>
    public static Receipt Unpack(ReadOnlySpan<byte> stored, string name, ReadOnlySpan<byte> secret)
    {
        var receipt = Receipt.Parser.ParseFrom(stored);
        var plain = secret.IsEmpty ? [] : receipt.Sealed.ToByteArray();
        if (plain.Length > 0)
            Transform(plain, name, secret);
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
    public static byte[] StoreSecret(ReadOnlySpan<byte> secret) =>
        new Receipt { Once = new(), Reply = new() { Result = ByteString.CopyFrom(secret) } }.ToByteArray();

    /// <summary>Empty: there is none, or the entity was deleted.</summary>
    public static ReadOnlyMemory<byte> ReadSecret(StoredValue? stored) =>
        stored?.Memory is { } bytes && bytes.Length == secretForm.Length && bytes.Span.StartsWith(SecretHead)
            ? bytes.Slice(SecretHead.Length, SecretBytes)
            : default;

    /// <summary>Encrypts or decrypts with HMAC in counter mode, which adds no bytes.</summary>
    private static void Transform(Span<byte> bytes, string name, ReadOnlySpan<byte> secret)
    {
        const int MaxStackBytes = 256;
        var pad = bytes.Length <= MaxStackBytes ? stackalloc byte[bytes.Length] : new byte[bytes.Length];
        SP800108HmacCounterKdf.DeriveBytes(secret, HashAlgorithmName.SHA256, name, [], pad);
        for (var index = 0; index < bytes.Length; index++)
            bytes[index] ^= pad[index];
    }
}
