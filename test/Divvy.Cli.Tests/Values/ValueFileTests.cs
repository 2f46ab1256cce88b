using System.Text;
using Divvy.Access.Text;
using Divvy.Cli.Values;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Tests.Values;

/// <summary>The JSON Lines format of <c>divvy values</c>.</summary>
public sealed class ValueFileTests
{
    /// <summary>In UTF-16, the last two have the bytes of LF and CR.</summary>
    private static readonly string[] Letters = ["a", "Z", " ", "\"", "\\", "/", "\0", "\n", "\e", "é", "\u202e", "\u2028", "\ufeff", "😀", "\u0a0d", "\u4e0a"];

    private static readonly string[] Bodies =
    [
        "null", "-1.50E+3", "\"\\u00e9\\ud800\"", "\"é\u4e0a😀\"", "{\"a\": [1 , {}],\"a\":2}", " 1", "1 ", "[\n]", "\"\u202e\"", "", "1 2", "{", "\ufeff1",
        new string('[', 256) + new string(']', 256), new string('[', 257) + new string(']', 257),
    ];

    private static readonly Encoding[] Encodings = [Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32, new UTF32Encoding(true, true)];

    internal static ValueView RandomValue(Random dice) => new(
        string.Concat(dice.GetItems(Letters, dice.Next(6))),
        dice.Next(4) == 0 ? dice.GetItems<byte>([0, 0x22, 0x31, 0xc3, 0xff], dice.Next(5)) : Encoding.UTF8.GetBytes(Bodies[dice.Next(Bodies.Length)]),
        string.Concat(dice.GetItems(Letters, dice.Next(3))),
        dice.Next(3) switch { 0 => 0, 1 => dice.NextInt64(4_000_000_000_000, 250_000_000_000_000), _ => dice.NextInt64(4_000_000_000_000, 1L << 50) });

    [Fact]
    public void AnyValues_InAnyEncodingAndLineEnding_AreReadBackExactly()
    {
        var dice = new Random(33);
        for (var round = 0; round < 300; round++)
        {
            var values = Enumerable.Range(0, round == 0 ? 3_000 : dice.Next(20)).Select(_ => RandomValue(dice)).ToList();
            var (encoding, end, isAscii) = (Encodings[round % 5], new[] { "\n", "\r\n", "\r" }[round % 3], round % 7 == 0);
            var lines = values.Select(value => ValueLine.Format(value, isAscii)).ToList();
            var text = string.Join(end, lines.Select(line => dice.Next(5) == 0 ? $" {end}{line}\t" : line)) + (round % 4 == 0 ? "" : end);

            var read = ReadAll([.. round % 2 == 0 ? encoding.GetPreamble() : [], .. encoding.GetBytes(text)], dice.Next(1, 100));

            read.Select(Describe).ShouldBe(values.Select(Describe), $"round {round}");
            lines.ShouldAllBe(line => SafeText.Visible(line) == line && (!isAscii || Ascii.IsValid(line)));
        }
    }

    [Fact]
    public void AnyDamage_IsReadOrRejectedWithItsLine()
    {
        var (dice, rejected) = (new Random(34), 0);
        for (var round = 0; round < 5_000; round++)
        {
            var text = string.Join('\n', Enumerable.Range(0, 3).Select(_ => ValueLine.Format(RandomValue(dice))));
            var bytes = Encodings[Math.Max(0, dice.Next(-5, 5))].GetBytes(text)[..^dice.Next(2)];
            for (var changes = dice.Next(4); changes > 0; changes--)
                bytes[dice.Next(bytes.Length)] = dice.Next(2) == 0 ? (byte)dice.Next(256) : "{}[]\",:\\u0 \n"u8[dice.Next(12)];
            try
            {
                var values = ReadAll(bytes);
                ReadAll(Encoding.UTF8.GetBytes(string.Join('\n', values.Select(value => ValueLine.Format(value)))))
                    .Select(Describe).ShouldBe(values.Select(Describe), $"round {round}");
            }
            catch (CommandException failure)
            {
                failure.Message.ShouldMatch(@"^f, line \d+: \P{Cc}{10,300}$");
                rejected++;
            }
        }
        rejected.ShouldBeInRange(1_000, 4_900);
    }

    [Theory]
    [InlineData("""{"key":"a","value":{"b": 1}}""", """a||0|{"b": 1}""")]
    [InlineData(""" { "Value" : null , "Name" : null , "Expires" : null , "Key" : "a" } """, "a||0|null")]
    [InlineData("\ufeff\ufeff{\"key\":\"a\",\"base64\":\"MQ==\"}\u001a", "a||0|1")]
    [InlineData("""{"key":"a","name":"n","value":1,"expires":"1970-01-01 01:00:01.5+01:00"}""", "a|n|1500|1")]
    [InlineData("""{"key":"a","value":1,"expires":"1970-01-01T00:00:00Z"}""", "a||1|1")]
    public void Line_AsPeopleWriteIt_IsRead(string line, string expected) =>
        ReadAll(Encoding.UTF8.GetBytes(line)).Select(one => $"{one.Key}|{one.Name}|{one.ExpiresMs}|{Encoding.UTF8.GetString(one.Bytes)}")
            .ShouldBe([expected]);

    [Theory]
    [InlineData("[", "jq -c")]
    [InlineData("{", "one object on one line")]
    [InlineData("key,value", "not a JSON object")]
    [InlineData("""{"key":"a","value":1},""", "more text after the object")]
    [InlineData("""{"key":"a","value":tru""", "invalid JSON at byte 23")]
    [InlineData("""{"key":"a"}""", "needs a \"value\"")]
    [InlineData("""{"value":1}""", "needs a \"key\"")]
    [InlineData("""{"key":7,"value":1}""", "\"key\" must be a string")]
    [InlineData("""{"key":"\ud800","value":1}""", "unpaired surrogate")]
    [InlineData("""{"key":"a","value":1,"base64":""}""", "\"base64\" repeats or contradicts")]
    [InlineData("""{"key":"a","base64":"!"}""", "not a string in base64")]
    [InlineData("""{"key":"a","value":1,"ttl\u001b":5}""", "unknown field \"ttl\\u001b\"")]
    [InlineData("""{"key":"a","value":1,"expires":"2030-01-31T12:00:00"}""", "a time with a zone")]
    [InlineData("""{"key":"a","value":1,"expires":1900000000}""", "use \"expiresMs\"")]
    [InlineData("""{"key":"a","value":1,"expiresMs":-1}""", "Unix time")]
    [InlineData("""{"key":"é","value":1}""", "not UTF-8")]
    public void Line_ThatIsInvalid_HasItsNumberAndCause(string line, string cause) =>
        Should.Throw<CommandException>(() => ReadAll(Encoding.Latin1.GetBytes($"{{\"key\":\"a\",\"value\":1}}\r\n\r\n{line}\r\n")))
            .Message.ShouldSatisfyAllConditions(text => text.ShouldStartWith("f, line 3: "), text => text.ShouldContain(cause));

    [Fact]
    public void Limits_Exceeded_AreRejectedWithoutReadingOn()
    {
        var largest = new ValueView(new string('\0', 1_024), new byte[1_000_000], new string('\0', 1_024));
        Parse(largest).Bytes.Length.ShouldBe(1_000_000);
        Should.Throw<CommandException>(() => Parse(largest with { Bytes = new byte[1_000_001] })).Message.ShouldContain("the limit is");
        Should.Throw<CommandException>(() => Parse(largest with { Key = new string('é', 513) })).Message.ShouldContain("1024 bytes");
        Should.Throw<CommandException>(() => ReadAll([0x1f, 0x8b, 8, 0])).Message.ShouldContain("line 1: the file is compressed");

        using var endless = new MemoryStream(Encoding.UTF8.GetBytes(new string('1', 5 * LineReader.MaxLineLength)));
        Should.Throw<CommandException>(() => new ValueFileReader(endless, "f").Read()).Message.ShouldContain("line 1: it has more than");
        endless.Position.ShouldBeLessThanOrEqualTo(2 * LineReader.MaxLineLength);

        static ValueView Parse(ValueView value) => ReadAll(Encoding.UTF8.GetBytes(ValueLine.Format(value))).Single();
    }

    private static (string, string, long, string) Describe(ValueView value) =>
        (value.Key, value.Name, value.ExpiresMs, Convert.ToHexString(value.Bytes));

    private static List<ValueView> ReadAll(byte[] bytes, int piece = int.MaxValue)
    {
        var (reader, values) = (new ValueFileReader(new ShortReads(bytes, piece), "f"), new List<ValueView>());
        while (reader.Read() is { } value)
            values.Add(value);
        return values;
    }

    /// <summary>Returns a few bytes at a time, as a pipe can.</summary>
    private sealed class ShortReads(byte[] bytes, int piece) : MemoryStream(bytes)
    {
        public override int Read(byte[] buffer, int offset, int count) => base.Read(buffer, offset, Math.Min(piece, count));
    }
}
