using System.Numerics;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace Divvy.StorageFormats.Shapes;

/// <summary>Reads and writes the number that follows a value whose type has had a migration, and says in which form it
/// is (docs/design/shapes.md).</summary>
/// <remarks>It is white space: a binary numeral with a tab for 1 and a space for 0. So every parser skips it, and no
/// release that does not know it can copy it to a value that it has written itself. 0 is no mark.</remarks>
internal static class Marks
{
    private const int MaxLength = 31;
    private const byte One = (byte)'\t';
    private const byte Zero = (byte)' ';

    /// <summary>The mark of a whole value.</summary>
    public static int Of(ReadOnlySpan<byte> json) => Parse(json[json.TrimEnd(" \t\r\n"u8).Length..]);

    /// <summary>The mark of a member or element.</summary>
    public static int Of(JsonElement part, JsonElement container)
    {
        var whole = JsonMarshal.GetRawUtf8Value(container);
        var own = JsonMarshal.GetRawUtf8Value(part);
        return whole.Overlaps(own, out var start) ? Parse(whole[(start + own.Length)..]) : 0;
    }

    /// <summary>Writes a value as it is, and then its mark.</summary>
    public static void Write(Utf8JsonWriter writer, ReadOnlySpan<byte> json, int mark) =>
        writer.WriteRawValue(mark == 0 ? json : Append(json, mark), skipInputValidation: true);

    /// <summary>Writes a member or element as it is, with the mark that it has.</summary>
    public static void Copy(Utf8JsonWriter writer, JsonElement part, JsonElement container) =>
        Write(writer, JsonMarshal.GetRawUtf8Value(part), Of(part, container));

    private static byte[] Append(ReadOnlySpan<byte> json, int mark)
    {
        var marked = new byte[json.Length + BitOperations.Log2((uint)mark) + 1];
        json.CopyTo(marked);
        for (var at = marked.Length - 1; mark > 0; mark >>= 1)
            marked[at--] = (mark & 1) == 1 ? One : Zero;
        return marked;
    }

    private static int Parse(ReadOnlySpan<byte> rest)
    {
        var mark = 0;
        for (var at = 0; rest is [One, ..] && at < Math.Min(rest.Length, MaxLength) && rest[at] is One or Zero; at++)
            mark = (mark << 1) | (rest[at] == One ? 1 : 0);
        return mark;
    }
}
