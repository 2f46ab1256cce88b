using System.Text;
using Divvy.Consensus.Packing;

namespace Divvy.Consensus.Tests.Packing;

public sealed class CompressionTests
{
    [Fact]
    public void Codec_ForAnyMixOfSamplesDigitsAndNoise_ReturnsItsInput()
    {
        var dice = new Random(1);
        for (var round = 0; round < 3000; round++)
        {
            var samples = Mix(dice, [], dice.Next(2000));
            var input = Mix(dice, samples, dice.Next(EntryCompressor.MaxBytes + 1));
            var tokens = new byte[SampleCodec.MaxSizeOf(input.Length)];
            var output = new byte[input.Length];

            var length = new SampleCodec(samples).Compress(input, tokens);

            SampleCodec.Expand(tokens.AsSpan(0, length), samples, output).ShouldBe(input.Length);
            output.SequenceEqual(input).ShouldBeTrue($"round {round}");
        }
    }

    /// <summary>Each phase has other contents, and so gets other samples. If entries stay, the tags run out.</summary>
    [Theory]
    [InlineData(1, 150)]
    [InlineData(2, 100_000)]
    public void Map_WhileItsSamplesChange_IsASortedDictionary_AlsoForPausedWalks(int seed, int keys)
    {
        var dice = new Random(seed);
        var map = new PackedMap(new EntryCompressor());
        var model = new SortedDictionary<string, string>(StringComparer.Ordinal);
        List<(PackedWalk Walk, List<KeyValuePair<string, string>> Expected)> paused = [];
        for (var phase = 0; phase < 400; phase++)
        {
            var style = Encoding.Latin1.GetString(Noise(dice, 80));
            for (var step = 0; step < 64; step++)
            {
                Set($"{step}{style}");
                if (step % 8 != 0)
                    continue;
                Set(new string('x', dice.Next(510, 1100)));
                var removed = NextKey();
                model.Remove(removed);
                map.Remove(Bytes(removed));
            }

            if (phase % 100 == 10)
                paused.Add((map.Walk([], null), [.. model]));
        }

        paused.Add((map.Walk([], null), [.. model]));
        paused.ForEach(one => Read(one.Walk).SequenceEqual(one.Expected).ShouldBeTrue());
        foreach (var (key, value) in model)
            Encoding.Latin1.GetString(map.ValueAt(map.Find(Bytes(key))).Span).ShouldBe(value);

        string NextKey()
        {
            var number = dice.Next(keys);
            return $"{number % 50:d8}" + (number < 50 ? "" : $"/a-common-name/{number * 7919L:x12}");
        }

        void Set(string value)
        {
            var key = NextKey();
            model[key] = value;
            map.Set(Bytes(key), Bytes(value));
        }
    }

    [Fact]
    public void Map_AfterItsContentsHaveChanged_CompressesTheNewOnes()
    {
        const int Count = 100_000;
        var dice = new Random(1);
        var map = new PackedMap(new EntryCompressor());
        foreach (var style in new[] { Noise(dice, 200), Noise(dice, 200) })
        {
            for (var number = 0; number < Count; number++)
                map.Set(Noise(dice, 8), style);
        }

        (map.Bytes / (2 * Count)).ShouldBeLessThan(50);
    }

    private static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    private static byte[] Noise(Random dice, int length)
    {
        var bytes = new byte[length];
        dice.NextBytes(bytes);
        return bytes;
    }

    private static byte[] Mix(Random dice, byte[] samples, int length)
    {
        List<byte> bytes = [];
        while (bytes.Count < length)
        {
            var count = dice.Next(dice.Next(4) == 0 ? 200 : 12);
            bytes.AddRange(dice.Next(4) switch
            {
                0 => Noise(dice, count),
                1 => dice.GetItems("0123456789abcdef"u8, count),
                2 => dice.GetItems("0123456789abcdefAg"u8, count),
                _ => samples.Skip(dice.Next(samples.Length)).Take(count),
            });
        }

        return [.. bytes[..length]];
    }

    private static IEnumerable<KeyValuePair<string, string>> Read(PackedWalk walk)
    {
        while (walk.MoveNext())
            yield return new(Encoding.Latin1.GetString(walk.Key), Encoding.Latin1.GetString(walk.Value.Span));
    }
}
