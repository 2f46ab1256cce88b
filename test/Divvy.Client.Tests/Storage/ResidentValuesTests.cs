using Divvy.Client.Storage;
using Divvy.TestKit;

namespace Divvy.Client.Tests.Storage;

[Trait("Category", "Slow")]
public sealed class ResidentValuesTests
{
    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 20)]
    public void Values_PackedOrNot_ReadLikeADictionary(int seed, int plainKeys)
    {
        var (dice, values, model) = (new Random(seed), new ResidentValues(plainKeys), new Dictionary<StateKey, StoredValue>());
        string[] stems = ["", "?", "ü", "\ud800", new('k', 253)];
        string[] names = ["", "", "", "", "", "cart", "ü", new('n', 256)];
        Type?[] types = [null, typeof(long), typeof(string)];
        int[] sizes = [0, 1, 8, 8, 255, 256];
        var steps = RunLength.Pick(20_000, 60_000);
        for (var step = 0; step < steps; step++)
        {
            var key = new StateKey($"{Pick(stems)}{dice.Next(200):#}", Pick(names));
            // Phases of growth and of deletion alternate.
            var value = dice.Next(100) < (step / 10_000 % 2 == 0 ? 30 : 98)
                ? null
                : new StoredValue(dice.GetItems<byte>([0, 1, 200], Pick(sizes)), dice.Next(9) / 8) { Fits = Pick(types) };

            Show(values.Set(key, value)).ShouldBe(Show(model.GetValueOrDefault(key)));

            model.Remove(key);
            if (value is not null)
                model[key] = value;
            Show(values.Of(key.Key).Find(key.Name)).ShouldBe(Show(value));
            if (step % 1000 == 0)
                values.Keys.Order(StringComparer.Ordinal).ShouldBe(model.Keys.Select(one => one.Key).Distinct().Order(StringComparer.Ordinal));
        }

        T Pick<T>(T[] from) => from[dice.Next(from.Length)];
    }

    [Fact]
    public void Receipts_PackedOrNot_ReadLikeADictionary_AndAreNoValuesOfTheirKey()
    {
        var dice = new Random(3);
        var values = new ShardValues("s", long.MaxValue, new ResidentValues());
        var model = new Dictionary<StateKey, StoredValue>();
        string[] keys = ["a", "a/b", "ü", new('k', 253)];
        for (var step = 0; step < 20_000; step++)
        {
            var key = new StateKey(keys[dice.Next(keys.Length)], $"~divvy//page:~My.Class.{dice.Next(300)}");
            var value = dice.Next(3) == 0 ? null : new StoredValue(new byte[dice.Next(300)], dice.Next(2, 9) * 1000);
            values.Add([new(key, value)]);
            values.Commit();
            model.Remove(key);
            if (value is not null)
                model[key] = value;
            Show(values.Read(key, nowMs: 0)).ShouldBe(Show(value));
        }

        (values.LimitedBytes, values.Bytes).ShouldBe((0, model.Sum(one => SpaceUse.RoomOf(one.Key, one.Value))));
        values.ResidentKeys.ShouldBeEmpty();
        values.ForgetReceipts(new HashSet<string> { "a" });
        while (values.FindExpired(nowMs: 5000).HasAny)
        {
            values.Expire(nowMs: 5000);
            while (values.TakeReady() is not null)
                values.Commit();
        }

        values.Count.ShouldBe(model.Count(one => one.Key.Key != "a" && one.Value.ExpiresMs > 5000));
    }

    [Fact]
    public void Values_BeyondTheFirstKeys_ArePackedUntilTheArrayIsFull()
    {
        var (values, value) = (new ResidentValues(), new StoredValue(new byte[255], 0));
        var keys = Enumerable.Range(100_000, 130_000).Select(number => $"{number}").ToList();

        keys.ForEach(key => values.Set(key, value));

        keys.Count(key => values.Of(key).Find("") is { Memory.Length: 255 }).ShouldBe(keys.Count);
        keys.Count(key => !ReferenceEquals(values.Of(key).Find(""), value)).ShouldBe((32 << 20) / (4 + 6 + 255));
    }

    private static string Show(StoredValue? value) =>
        value is null ? "none" : $"{Convert.ToHexString(value.Memory.Span)} {value.ExpiresMs} {value.Fits}";
}
