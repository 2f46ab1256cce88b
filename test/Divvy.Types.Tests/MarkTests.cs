using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Divvy.Client.Storage;
using Divvy.StorageFormats.Shapes;
using Divvy.Types.Tests.Library;

namespace Divvy.Types.Tests;

/// <summary>E36: the record and a mark decide which migration a value gets, and not its content.</summary>
public sealed class MarkTests
{
    private const string Unclear = """{"total":1250,"coupons":[]}""";

    private readonly Cluster cluster = new();

    [Fact]
    public void Value_ThatFitsBothTypes_IsReadAsTheOneThatWroteIt()
    {
        var former = cluster.Deploy<CentOrder>().Write(new(1250, []));
        var version = cluster.Deploy<EuroOrder>(MigrateOrder);
        var current = version.Write(new(1250, []));

        former.ShouldBe(Unclear);
        current.ShouldBe($"{Unclear}\t");
        (version.Read(former).Total, version.Read(current).Total).ShouldBe((12.5m, 1250m));
    }

    [Fact]
    public void Value_OfAReleasedVersion_ThatFitsBothTypes_FailsUntilItsReadingIsDeclared()
    {
        cluster.Deploy<CentOrder>();
        cluster.Deploy<EuroOrder>(MigrateOrder);
        cluster.AsReleased();
        var version = cluster.Deploy<EuroOrder>(MigrateOrder);

        version.Read("""{"total":1250,"coupons":["spring"]}""").Total.ShouldBe(12.5m);
        version.Read("""{"total":12.5,"coupons":[]}""").Total.ShouldBe(12.5m);
        version.Read("""{"total":0,"coupons":[]}""").Total.ShouldBe(0);
        var choices = Regex.Matches(version.Fail(Unclear), """AcceptChange\("(\w+)"\) to read all such values as (\w+)""");
        choices.Select(choice => (choice.Groups[2].Value, ReadWith(choice.Groups[1].Value))).ShouldBe([("EuroOrder", 1250m), ("CentOrder", 12.5m)]);

        decimal ReadWith(string id) => cluster.Deploy<EuroOrder>(store => MigrateOrder(store.AcceptChange(id))).Read(Unclear).Total;
    }

    [Fact]
    public void Value_WhoseMarkAReleasedInstanceMayHaveDropped_IsNotTakenForAFormerOne()
    {
        cluster.Deploy<CentOrder>();
        cluster.Deploy<EuroOrder>(MigrateOrder);
        cluster.Record.Sessions.Add(new AdmittedSession { Session = 100, Version = 1 });

        cluster.Deploy<EuroOrder>(MigrateOrder).Fail(Unclear).ShouldContain("fits EuroOrder and CentOrder");
    }

    [Fact]
    public void Argument_OfAReleasedCaller_IsNotTakenForAFormerOne()
    {
        cluster.Deploy<CentOrder>();
        var version = cluster.Deploy<EuroOrder>(MigrateOrder);

        version.ReadFromReleasedCaller("""{"total":12,"coupons":[{"code":"a"}]}""").Total.ShouldBe(12);
        Should.Throw<InvalidDataException>(() => version.ReadFromReleasedCaller(Unclear));
    }

    [Fact]
    public void Mark_OfAMemberThatAnOlderVersionDoesNotKnow_IsCopiedWithIt()
    {
        cluster.Deploy<Named>();
        cluster.Deploy<Priced<Cents?>>();
        var newest = cluster.Deploy<Priced<Euros?>>(MigratePrice);
        var stored = newest.Write(new("a", Euros.From(7)));

        var copied = cluster.Join<Named>().Rewrite(stored);

        newest.Read(copied).Price!.Value.Value.ShouldBe(7);
    }

    [Fact]
    public void FormerValue_AfterItsMigrationWasRemovedByMistake_IsUnreadable()
    {
        var former = cluster.Deploy<Priced<Cents>>().Write(new("a", Cents.From(1250)));
        var current = cluster.Deploy<Priced<Euros>>(MigratePrice).Write(new("a", Euros.From(7)));
        var change = cluster.Reject<Priced<Euros>>();

        var version = cluster.Deploy<Priced<Euros>>(store => store.AcceptChange(change.Id));

        version.Read(current).Price.Value.ShouldBe(7);
        version.Write(version.Read(current)).ShouldBe(current);
        version.Fail(former).ShouldContain("lacks its migration");
    }

    [Fact]
    public void Values_OfTwoMigrationsInARow_EachGetTheirOwnSteps()
    {
        var first = cluster.Deploy<Priced<int>>().Write(new("a", 1250));
        var second = cluster.Deploy<Priced<Cents>>(store => store.AddMigration<int, Cents>(Cents.From)).Write(new("a", Cents.From(700)));

        var version = cluster.Deploy<Priced<Euros>>(store => MigratePrice(store.AddMigration<int, Cents>(Cents.From)));

        string[] stored = [first, second, version.Write(new("a", Euros.From(3)))];
        stored.Select(json => version.Read(json).Price.Value).ShouldBe([12.5m, 7, 3]);
    }

    [Fact]
    public void DerivedType_HasItsMarkBehindTheDiscriminator()
    {
        cluster.Deploy<Old.Payment>().Write(new Old.Card(1250, []));
        var version = cluster.Deploy<Payment>(store => store.AddMigration<CentOrder, Card>(old => new(old.Total / 100m, [])));

        version.Read("""{"$type":"card","total":1250,"coupons":[]}""").ShouldBeOfType<Card>().Total.ShouldBe(12.5m);
        version.Read(version.Write(new Card(1250, []))).ShouldBeOfType<Card>().Total.ShouldBe(1250);
    }

    [Fact]
    public void Migration_WhoseTypesAreStoredAlike_IsRejected()
    {
        cluster.Deploy<Named>();

        cluster.Reject<Named>(store => store.AddMigration<AlsoNamed, Named>(old => new(old.Name.Trim()))).Cause.ShouldContain("would never run");
    }

    [Fact]
    public void Migration_ToATypeThatTheSamePositionAlreadyHas_IsRejected()
    {
        cluster.Deploy<(Priced<Cents>, Priced<Euros>)>();

        cluster.Reject<(Priced<Euros>, Priced<Euros>)>(MigratePrice).Cause.ShouldContain("would never run");
    }

    [Fact]
    public void Value_OfATypeThatIsNotRecorded_IsRejectedIfItFitsBothTypes()
    {
        var version = cluster.Deploy<Named>(MigrateOrder);

        version.Write(new EuroOrder(12.5m, []), new()).ShouldBe("""{"total":12.5,"coupons":[]}""");
        Should.Throw<NotSupportedException>(() => version.Write(new EuroOrder(12, []), new())).Message.ShouldContain("StoredValue(typeof(EuroOrder))");
    }

    [Fact]
    public void Null_ThatAnEarlierVersionCannotRead_IsRejectedOnlyInItsMember()
    {
        cluster.Deploy<(int, int?)>();
        var version = cluster.Join<(Named?, Named?)>(store => store.AddMigration<int, Named>(old => new($"{old}"), now => int.Parse(now.Name)));

        version.Write((new("1"), null)).ShouldBe("""{"item1":1,"item2":null}""");
        Should.Throw<NotSupportedException>(() => version.Write((null, new("1")))).Message.ShouldContain("cannot be null");
    }

    [Fact]
    public void UnchangedTypes_WithConvertersAndRules_AreAdmittedAfterAReleasedVersion()
    {
        cluster.Deploy<Priced<Cents>>();
        cluster.AsReleased();

        cluster.Join<Priced<Cents>>().Write(new("a", Cents.From(1))).ShouldBe("""{"name":"a","price":1}""");
        cluster.Reject<Priced<Euros>>().Remedy.ShouldContain("AddMigration<Cents, Euros>");
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(15, 4)]
    [InlineData(int.MaxValue, 31)]
    public void Mark_IsWhiteSpaceThatReadsBack(int mark, int length)
    {
        var output = new System.Buffers.ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(output))
            Marks.Write(writer, "7"u8, mark);
        var list = JsonElement.Parse($"[{Encoding.UTF8.GetString(output.WrittenSpan)},8 ]");

        output.WrittenCount.ShouldBe(1 + length);
        (Marks.Of(output.WrittenSpan), Marks.Of(list[0], list), Marks.Of(list[1], list)).ShouldBe((mark, mark, 0));
    }

    [Theory]
    [InlineData("7\n")]
    [InlineData("7 \t")]
    [InlineData("7\r\n\t")]
    public void OtherWhiteSpace_IsNoMark(string json) => Marks.Of(Encoding.UTF8.GetBytes(json)).ShouldBe(0);

    private static void MigrateOrder(ShardStoreOptions store) =>
        store.AddMigration<CentOrder, EuroOrder>(old => new(old.Total / 100m, old.Coupons.ConvertAll(code => new Coupon(code))));

    private static void MigratePrice(ShardStoreOptions store) => store.AddMigration<Cents, Euros>(old => Euros.From(old.Value / 100m));

    public sealed record CentOrder(int Total, List<string> Coupons);

    public sealed record EuroOrder(decimal Total, List<Coupon> Coupons);

    public sealed record Coupon(string Code);

    public sealed record Named(string Name);

    public sealed record AlsoNamed(string Name);

    public sealed record Priced<T>(string Name, T Price);

    [JsonDerivedType(typeof(Card), "card")]
    public abstract record Payment;

    public sealed record Card(decimal Total, List<Coupon> Coupons) : Payment;

    public static class Old
    {
        [JsonDerivedType(typeof(Card), "card")]
        public abstract record Payment;

        public sealed record Card(int Total, List<string> Coupons) : Payment;
    }
}
