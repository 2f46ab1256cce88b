using System.Text;

namespace Divvy.Rpc.Tls;

/// <summary>Reads files of secrets and settings.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SmallFile
{
    public const int MaxLength = 4 << 20;

    /// <summary>Its text: UTF-8, or the encoding of its byte order mark.</summary>
    /// <exception cref="InvalidOperationException">It cannot be read, is no such text, or is too long.</exception>
    public static string ReadText(string path)
    {
        try
        {
            using var reader = new StreamReader(path, new UTF8Encoding(false, throwOnInvalidBytes: true));
            var text = new StringBuilder();
            Span<char> piece = stackalloc char[1024];
            while (text.Length <= MaxLength && reader.Read(piece) is > 0 and var length)
                text.Append(piece[..length]);
            return text.Length <= MaxLength ? text.ToString() : throw new IOException("it is longer than 4 MiB");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            var cause = failure is DecoderFallbackException ? "save it as UTF-8" : failure.Message;
            throw new InvalidOperationException($"cannot read {path}: {cause}", failure);
        }
    }
}
