using System.Buffers;
using System.Buffers.Text;
using Divvy.Client.Http;
using Divvy.Gateway.Headers;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Divvy.Gateway.Direct;

/// <summary>The status line and the headers of an answer. One instance reads those of one connection, one after the
/// other, and remembers their texts: an instance says nearly the same each time.</summary>
/// <remarks>It is strict: what it does not know for certain it refuses, and a more thorough client asks
/// again.</remarks>
internal sealed class ResponseHead
{
    private const int MostLines = 1_000;

    private static readonly SearchValues<byte> NameBytes = SearchValues.Create(
        "!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"u8);

    private static readonly SearchValues<byte> ForbiddenBytes = SearchValues.Create(0, (byte)'\r', (byte)'\n');

    private readonly List<HeaderLine> lines = [];
    private int count;

    public int Status { get; private set; }

    /// <summary>The length of the body, as said; null: nothing is.</summary>
    public long? ContentLength { get; private set; }

    public bool IsChunked { get; private set; }

    /// <summary>Another request may follow on the connection.</summary>
    public bool IsKeptAlive { get; private set; }

    /// <summary>The shard host answered in the application's place, and says whether anything was executed.</summary>
    public bool IsOfHost
    {
        get
        {
            for (var i = 0; i < count; i++)
            {
                if (lines[i].Kind == HeaderKind.OfHost)
                    return true;
            }
            return false;
        }
    }

    /// <summary>It is a 421, but not an endpoint's, which names a generation and no revision.</summary>
    public bool IsMisdirected =>
        Status == StatusCodes.Status421MisdirectedRequest
        && (!Has(ShardHeaders.Generation) || Has(ShardHeaders.Revision));

    /// <summary>Reads a head without its last, empty line. False: it is not one that can be relied on.</summary>
    public bool TryRead(ReadOnlySpan<byte> text)
    {
        (Status, ContentLength, IsChunked, IsKeptAlive, count) = (0, null, false, true, 0);
        var end = text.IndexOf("\r\n"u8);
        if (!TryReadStatus(end < 0 ? text : text[..end]))
            return false;
        text = end < 0 ? default : text[(end + 2)..];
        while (text.Length > 0)
        {
            end = text.IndexOf("\r\n"u8);
            if (count == MostLines || !TryAdd(end < 0 ? text : text[..end]))
                return false;
            text = end < 0 ? default : text[(end + 2)..];
        }
        return !(IsChunked && ContentLength is not null);
    }

    /// <summary>Gives the caller what is for him.</summary>
    public void CopyTo(IHeaderDictionary headers)
    {
        for (var i = 0; i < count; i++)
        {
            var line = lines[i];
            if (!line.IsForCaller)
                continue;
            // The first of a name replaces what middleware has set; the others add to it.
            var isRepeated = false;
            for (var j = 0; j < i && !isRepeated; j++)
                isRepeated = lines[j].Name.Equals(line.Name, StringComparison.OrdinalIgnoreCase);
            headers[line.Name] = isRepeated ? StringValues.Concat(headers[line.Name], line.Value) : line.Value;
        }
        for (var i = 0; i < count; i++)
        {
            if (lines[i].Kind == HeaderKind.Connection)
                HopHeaders.RemoveNamed(headers, lines[i].Value);
        }
    }

    /// <summary>Whether a line is a header or a trailer.</summary>
    public static bool IsField(ReadOnlySpan<byte> line) =>
        line.IndexOf((byte)':') is > 0 and var colon && !line[..colon].ContainsAnyExcept(NameBytes) && IsOneLine(line);

    /// <summary>Other parsers end a line at a single CR or LF.</summary>
    public static bool IsOneLine(ReadOnlySpan<byte> line) => !line.ContainsAny(ForbiddenBytes);

    private bool TryReadStatus(ReadOnlySpan<byte> line)
    {
        if (line.Length < 12 || !line.StartsWith("HTTP/1.1 "u8) || (line.Length > 12 && line[12] != ' ')
            || !IsOneLine(line) || !char.IsAsciiDigit((char)line[9])
            || !Utf8Parser.TryParse(line[9..12], out int status, out var read) || read != 3)
            return false;
        Status = status;
        return true;
    }

    private bool Has(string name) =>
        lines.Take(count).Any(line => line.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    private bool TryAdd(ReadOnlySpan<byte> text)
    {
        if (count < lines.Count && text.SequenceEqual(lines[count].Text))
            return TryNote(lines[count++]);
        if (!IsField(text))
            return false;
        var line = new HeaderLine(text.ToArray(), text.IndexOf((byte)':'));
        if (count < lines.Count)
            lines[count] = line;
        else
            lines.Add(line);
        count++;
        return TryNote(line);
    }

    /// <summary>Takes up what a header says about the message itself.</summary>
    private bool TryNote(HeaderLine line)
    {
        switch (line.Kind)
        {
            case HeaderKind.Length:
                var isSame = ContentLength is null || ContentLength == line.Length;
                ContentLength = line.Length;
                return isSame && line.Length is not null;
            case HeaderKind.Chunked:
                var isFirst = !IsChunked;
                IsChunked = true;
                return isFirst;
            case HeaderKind.Connection:
                IsKeptAlive &= !line.Options.Contains("close", StringComparer.OrdinalIgnoreCase);
                return true;
            default:
                return line.Kind != HeaderKind.Unknown;
        }
    }
}
