using Divvy.Client.Storage;
using Divvy.StorageFormats;

namespace Divvy.Node.Tests.Storage;

/// <summary>The typed form of a change, and its codec.</summary>
public sealed class ChangeTests
{
    [Theory]
    [InlineData(5)]
    [InlineData(17)]
    [InlineData(300)]
    public void Set_WithAndWithoutItsIndex_HasTheLastChangesInTheirFirstOrder(int names)
    {
        var dice = new Random(names);
        ChangeSet changes = [];
        OrderedDictionary<StateKey, StoredValue?> model = [];
        for (var step = 1; step < 1000; step++)
        {
            var key = new StateKey($"k{dice.Next(2)}", $"{dice.Next(names)}");
            changes.TryGetValue(key, out var found).ShouldBe(model.ContainsKey(key));
            found.ShouldBe(model.GetValueOrDefault(key));

            model[key] = dice.Next(4) == 0 ? null : new StoredValue([], step);
            changes.Add(new(key, model[key]));
        }

        changes.ShouldBe(model.Select(one => new Change(one.Key, one.Value)));
    }

    [Theory]
    [InlineData(0, 0, null)]
    [InlineData(1_800_000_000_000, 1_800_000_000_000, null)]
    [InlineData(100_000_000_000_000, 100_000_000_000_000, null)]
    [InlineData(100_000_000_000_001, 0, null)]
    [InlineData(200_000_000_000_000, 0, null)]
    [InlineData(200_000_000_000_001, 0, 1L)]
    [InlineData(long.MaxValue, 0, long.MaxValue - 200_000_000_000_000)]
    public void StoredExpiry_IsAnExpiryOrADueTime_AndIsWrittenBackUnchanged(long stored, long expiresMs, long? dueMs)
    {
        foreach (var length in new[] { 0, 2000 })
        {
            var value = EntryCodec.DecodeCopy(new byte[length], stored);

            (value.ExpiresMs, value.DueMs, value.Memory.Length).ShouldBe((expiresMs, dueMs, length));
            EntryCodec.ExpiryOf(value).ShouldBe(stored);
        }
    }

    [Fact]
    public void Kinds_HaveTheWordsThatReleasesHaveStored()
    {
        var kinds = Enum.GetValues<ValueKind>()[1..];

        string.Join(' ', kinds.Select(ValueKinds.WordOf)).ShouldBe(
            "slot/ reply/ once/ timer/ out/ from/ parked/ retry/ event/ last/ run/ draft/ request/ step/ body/ effect: change: fill: items: trash: "
                + "bundle: erase: idle: source: part: incarnation: cleanup: page: begun: page:~");
        foreach (var kind in kinds)
            ValueNames.Parse(ValueNames.Of("A:B", kind, "c:d")).ShouldBe(("A:B", kind, "c:d"));
    }

    [Theory]
    [InlineData("Order")]
    [InlineData("~divvy/")]
    [InlineData("~divvy/Order/timer")]
    [InlineData("~divvy/Order/timer:a")]
    [InlineData("~divvy/Order/effect/a")]
    [InlineData("~divvy/Order/effect:a/b")]
    [InlineData("~divvy/Order/other/a")]
    public void Name_ThatOnlyResemblesAReservedOne_IsTheApplications(string name) =>
        new Change(new("k", name), null).Kind.ShouldBe(ValueKind.Application);
}
