using System.Text;
using System.Text.Unicode;

namespace Divvy.Cli.Values;

/// <summary>Reads the lines of a text file as UTF-8, in bounded memory. It accepts UTF-8, UTF-16 and UTF-32 with or
/// without a byte order mark, and LF, CRLF or CR. Invalid text is an error, never a replacement character.</summary>
internal sealed class LineReader(Stream stream)
{
    /// <summary>The largest value in base64, with an escaped key and name, needs about 1.4 million.</summary>
    public const int MaxLineLength = 2 << 20;

    private byte[] buffer = new byte[64 << 10];
    private int start;
    private int end;
    private bool hasEnded;
    private bool isAfterReturn;
    private Encoding? encoding;
    private byte[] lineFeed = [];
    private byte[] carriageReturn = [];

    /// <summary>The number of the line that was read last, from 1.</summary>
    public long Number { get; private set; }

    /// <summary>The size of a code unit.</summary>
    private int Unit => lineFeed.Length;

    /// <summary>Reads a line without its end and without a byte order mark. It is valid until the next call.</summary>
    /// <exception cref="FormatException">The line is too long, or is not text.</exception>
    public bool TryRead(out ReadOnlySpan<byte> line)
    {
        encoding ??= DetectEncoding();
        if (isAfterReturn && Has(Unit) && buffer.AsSpan(start, Unit).SequenceEqual(lineFeed))
            start += Unit;
        line = default;
        if (!Has(1))
            return false;
        Number++;
        var length = FindEnd();
        line = ToUtf8(buffer.AsSpan(start, length));
        // Files that were joined have a mark at each seam.
        while (line.StartsWith(Encoding.UTF8.Preamble))
            line = line[Encoding.UTF8.Preamble.Length..];
        isAfterReturn = buffer.AsSpan(start + length, end - start - length).StartsWith(carriageReturn);
        start = Math.Min(end, start + length + Unit);
        return true;
    }

    /// <summary>JSON begins with an ASCII character, so without a mark the zero bytes tell (RFC 4627, 3).</summary>
    private Encoding DetectEncoding()
    {
        Has(4);
        Encoding found = buffer.AsSpan(0, end) switch
        {
            [0x1f, 0x8b, ..] or [0x50, 0x4b, 3, 4, ..] or [0x28, 0xb5, 0x2f, 0xfd, ..] =>
                throw new FormatException("the file is compressed; decompress it, or pipe it in with - as the file"),
            [0xff, 0xfe, 0, 0, ..] or [not 0, 0, 0, 0, ..] => new UTF32Encoding(false, false, true),
            [0, 0, 0xfe, 0xff, ..] or [0, 0, 0, not 0, ..] => new UTF32Encoding(true, false, true),
            [0xff, 0xfe, ..] or [not 0, 0, ..] => new UnicodeEncoding(false, false, true),
            [0xfe, 0xff, ..] or [0, not 0, ..] => new UnicodeEncoding(true, false, true),
            _ => Encoding.UTF8,
        };
        (lineFeed, carriageReturn) = (found.GetBytes("\n"), found.GetBytes("\r"));
        return found;
    }

    /// <summary>The length of the line that begins at <see cref="start"/>.</summary>
    private int FindEnd()
    {
        var length = 0;
        while (length <= MaxLineLength * Unit && Has(length + Unit))
        {
            var rest = buffer.AsSpan(start + length, (end - start - length) / Unit * Unit);
            var at = rest.IndexOfAny((byte)'\n', (byte)'\r');
            length += at < 0 ? rest.Length : at / Unit * Unit;
            if (at < 0)
                continue;
            // In UTF-16 and UTF-32, these bytes are also parts of other characters.
            var unit = buffer.AsSpan(start + length, Unit);
            if (unit.SequenceEqual(lineFeed) || unit.SequenceEqual(carriageReturn))
                return Checked(length);
            length += Unit;
        }
        return Checked(end - start);

        int Checked(int bytes) => bytes <= MaxLineLength * Unit
            ? bytes
            : throw new FormatException($"it has more than {MaxLineLength} characters, which no value needs");
    }

    private ReadOnlySpan<byte> ToUtf8(ReadOnlySpan<byte> text)
    {
        if (Unit == 1)
            return Utf8.IsValid(text) ? text : throw new FormatException("it is not UTF-8; save the file as UTF-8");
        try
        {
            return Encoding.UTF8.GetBytes(encoding!.GetString(text));
        }
        catch (DecoderFallbackException)
        {
            throw new FormatException($"it is not valid UTF-{8 * Unit}, as which the file begins");
        }
    }

    /// <summary>Reads until so many bytes are buffered. False: the stream ends first.</summary>
    private bool Has(int count)
    {
        while (end - start < count && !hasEnded)
        {
            if (end == buffer.Length)
            {
                var target = end - start > buffer.Length / 2 ? new byte[2 * buffer.Length] : buffer;
                buffer.AsSpan(start..end).CopyTo(target);
                (buffer, start, end) = (target, 0, end - start);
            }
            var read = stream.Read(buffer.AsSpan(end));
            (end, hasEnded) = (end + read, read == 0);
        }
        return end - start >= count;
    }
}
