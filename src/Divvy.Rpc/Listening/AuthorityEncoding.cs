using System.Text;

namespace Divvy.Rpc.Listening;

/// <summary>Decodes the <c>:authority</c> of a request without a leading scheme. The clients of etcd 3.4 send the whole
/// URL of a member there, which Kestrel would reject before any middleware runs.</summary>
internal sealed class AuthorityEncoding : Encoding
{
    public const string Header = ":authority";

    public static readonly AuthorityEncoding Instance = new();

    public override int GetCharCount(byte[] bytes, int index, int count) => Host(bytes.AsSpan(index, count)).Length;

    public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex) =>
        Latin1.GetChars(Host(bytes.AsSpan(byteIndex, byteCount)), chars.AsSpan(charIndex));

    public override int GetMaxCharCount(int byteCount) => byteCount;

    public override int GetByteCount(char[] chars, int index, int count) => count;

    public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) =>
        Latin1.GetBytes(chars, charIndex, charCount, bytes, byteIndex);

    public override int GetMaxByteCount(int charCount) => charCount;

    private static ReadOnlySpan<byte> Host(ReadOnlySpan<byte> text) =>
        text.StartsWith("http://"u8) || text.StartsWith("https://"u8) ? text[(text.IndexOf("//"u8) + 2)..] : text;
}
