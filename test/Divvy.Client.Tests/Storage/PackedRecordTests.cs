using Divvy.Client.Storage;

namespace Divvy.Client.Tests.Storage;

/// <summary>The records of requests in an owner that has no value table.</summary>
public sealed class PackedRecordTests
{
    private const string Record = "~divvy//request/";

    [Theory]
    [InlineData(0)]
    [InlineData(20)]
    public void Records_WhileTheyGrowShrinkAndGetNeighbors_AreReadAndExpireLikeObjects(int plainKeys)
    {
        var dice = new Random(plainKeys);
        var resident = new ResidentValues(plainKeys);
        var index = new ExpiryIndex(resident);
        Dictionary<StateKey, StoredValue?> model = [];
        for (var step = 0; step < 10_000; step++)
        {
            var key = new StateKey($"{dice.Next(60)}", dice.Next(5) == 0 ? "~divvy//step/0" : Record);
            var isDeleted = dice.Next(4) < (key.Name == Record ? 1 : 3);
            var value = isDeleted ? null : new StoredValue(new byte[dice.Next(300)], 700 * dice.Next(6));

            var former = resident.Set(key, value);
            index.Move(key, former?.ExpiresMs ?? 0, value?.ExpiresMs ?? 0);

            former.ShouldBe(model.GetValueOrDefault(key));
            model[key] = value;
            resident.Of(key.Key).Find(key.Name).ShouldBe(value);
            var nowMs = 350 * dice.Next(11);
            var expired = model.Where(one => one.Value?.IsLive(nowMs) == false).Select(one => (one.Value!.ExpiresMs, one.Key));
            index.Expired(nowMs).ToHashSet().SetEquals(expired).ShouldBeTrue($"step {step}");
        }
    }

    [Fact]
    public void Record_ThatHasShrunk_IsNoObject()
    {
        var resident = new ResidentValues(plainKeys: 0);
        resident.Set(new("k", Record), new(new byte[400], 1000));

        resident.Set(new("k", Record), new(new byte[50], 2000));

        resident.Objects.ShouldBeEmpty();
    }
}
