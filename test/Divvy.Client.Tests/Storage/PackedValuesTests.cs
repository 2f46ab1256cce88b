using Divvy.Client.Storage;

namespace Divvy.Client.Tests.Storage;

public sealed class PackedValuesTests
{
    [Theory]
    [InlineData(1, 3)]
    [InlineData(2, 2000)]
    public void RandomChanges_MatchADictionary(int seed, int spread)
    {
        var random = new Random(seed);
        var packed = new PackedValues();
        Dictionary<string, (string Name, StoredValue Value)> model = [];
        for (var step = 0; step < 30_000; step++)
        {
            var key = NextKey(random, spread);
            packed.Contains(key).ShouldBe(model.Remove(key, out var known));
            if (known.Value is not null)
                packed.Find(key).Find(known.Name).ShouldNotBeNull().Bytes.SequenceEqual(known.Value.Bytes).ShouldBeTrue();
            packed.Remove(key);
            var isRecord = random.Next(2) == 0;
            var name = isRecord ? "~divvy//request/" : new string('n', random.Next(3));
            var value = new StoredValue(random.GetItems<byte>([0, 1, 255], random.Next(40)), isRecord ? random.Next(1, 3000) : 0);
            var isEmptying = step / 6000 % 2 == 1;
            if (!isEmptying && packed.TryAdd(key, name, value))
                model[key] = (name, value);
            model.ContainsKey(key).ShouldBe(!isEmptying && key.Length < 255 && !key.Contains('é'));
            if (step % 1000 != 999)
                continue;
            packed.Keys.Order().ShouldBe(model.Keys.Order());
            var expired = model.Where(one => one.Value.Value.ExpiresMs is > 0 and <= 1500).Select(one => one.Key);
            packed.Expired(1500).Select(one => one.Key.Key).ToHashSet().SetEquals(expired).ShouldBeTrue();
        }
    }

    private static string NextKey(Random random, int spread)
    {
        var text = $"{random.Next(spread)}";
        var digest = text.PadLeft(32, 'f');
        return random.Next(8) switch
        {
            0 => digest.ToUpperInvariant(),
            1 => text.PadLeft(16, 'a'),
            2 => Convert.ToHexStringLower(System.Text.Encoding.ASCII.GetBytes(text.PadLeft(16, 'a'))),
            3 => new string('k', random.Next(253, 258)),
            4 => $"é{text}",
            5 => text[1..],
            _ => digest,
        };
    }
}
