using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Divvy.Client.Storage;

namespace Divvy.Types.Tests;

/// <summary>Changes that look harmless in a type, and misread some of its values.</summary>
public sealed class ValueChangeTests
{
    private readonly Cluster cluster = new();

    public enum Pests { None = 0, Mite = 1, Moth = 2 }

    public enum MorePests { None = 0, Beetle = 1, Mite = 2, Moth = 4 }

    public enum AppendedPests { None = 0, Mite = 1, Moth = 2, Beetle = 4 }

    [Fact]
    public void MemberOfASetsElements_ThatIsNew_KeepsTheOlderVersionOut()
    {
        cluster.Deploy<Holder<HashSet<Holder<Dose>>>>();

        cluster.RejectBeside<Holder<HashSet<Holder<DatedDose>>>>().Cause.ShouldContain("an older set would merge elements");
        cluster.Deploy<Holder<HashSet<Holder<DatedDose>>>>();
        cluster.Reject<Holder<HashSet<Holder<Dose>>>>().Cause.ShouldContain("an older set would merge elements");
    }

    [Fact]
    public void MemberOfAListsElements_CanBeAddedBesideAnOlderVersion()
    {
        var older = cluster.Deploy<Holder<List<Dose>>>();
        var stored = older.Write(new([new("oxalic")]));

        var newer = cluster.Join<Holder<List<DatedDose>>>();

        newer.Read(stored).Value.ShouldBe([new("oxalic")]);
        DatedDose[] doses = [new("oxalic", 2025), new("oxalic", 2026)];
        newer.Read(older.Rewrite(newer.Write(new([.. doses])))).Value.ShouldBe(doses);
    }

    [Fact]
    public void MemberOfASetsElements_ThatIsRemoved_MustBeDeclared()
    {
        cluster.Deploy<HashSet<DatedDose>>();

        cluster.Reject<HashSet<Dose>>().Remedy.ShouldContain("""[RemovedMembers("year")]""", Case.Insensitive);
        var merged = cluster.Reject<HashSet<UndatedDose>>();
        merged.Cause.ShouldContain("would merge elements");
        cluster.Deploy<HashSet<UndatedDose>>(store => store.AcceptChange(merged.Id));
    }

    [Fact]
    public void EnumOfBitsWithoutFlags_KeepsItsNumbers()
    {
        var stored = cluster.Deploy<Pests>().Write(Pests.Mite | Pests.Moth);

        cluster.Reject<MorePests>().Remedy.ShouldContain("Keep the number of each member");
        cluster.Deploy<AppendedPests>().Read(stored).ShouldBe(AppendedPests.Mite | AppendedPests.Moth);
    }

    [Fact]
    public void NewMember_WhoseDefaultCannotBeWritten_IsRejected()
    {
        var stored = cluster.Deploy<Dose>().Write(new("oxalic"));

        cluster.Reject<UnsetDays>().Cause.ShouldContain("cannot be written");
        cluster.Deploy<EmptyDays>().Rewrite(stored).ShouldContain("[]");
    }

    [Fact]
    public void Migration_ThatIsRemovedAfterItsMemberHasItsFormerNameAgain_IsMissed()
    {
        cluster.Deploy<Grams>();
        cluster.Deploy<Kilos>(store => store.AddMigration<Grams, Kilos>(old => new(old.Weight / 1000m)));
        cluster.Deploy<Hectos>(store => ToHectos(store.AddMigration<Grams, Kilos>(old => new(old.Weight / 1000m))));

        cluster.Reject<Hectos>(ToHectos).Remedy.ShouldContain("Restore the migration");

        static void ToHectos(ShardStoreOptions store) => store.AddMigration<Kilos, Hectos>(old => new((int)(old.Kg * 10)));
    }

    [Fact]
    public void Migration_ThatAddsAMember_KeepsTheFormerVersionOut()
    {
        cluster.Deploy<Grams>();

        cluster.RejectBeside<WithUnit>(AddUnit).Cause.ShouldContain("would not undo");
        cluster.Deploy<WithUnit>(AddUnit);
        cluster.Reject<Grams>().Cause.ShouldContain("would not undo");

        static void AddUnit(ShardStoreOptions store) => store.AddMigration<Grams, WithUnit>(old => new(old.Weight / 1000, "kg"));
    }

    [Fact]
    public void Migration_IsNotAppliedToAnotherStoredTypeWithItsShape()
    {
        var stored = cluster.Deploy<Two<Grams, Ounces>>().Write(new(new(1000), new(100)));

        cluster.Reject<Two<Kilos, Kilos>>(FromGrams).Remedy.ShouldContain("Declare a migration from Ounces too");

        var both = cluster.Deploy<Two<Kilos, Kilos>>(store => FromGrams(store.AddMigration<Ounces, Kilos>(old => new(old.Weight * 0.028m))));
        both.Read(stored).ShouldBe(new(new(1), new(2.8m)));

        static void FromGrams(ShardStoreOptions store) => store.AddMigration<Grams, Kilos>(old => new(old.Weight / 1000m));
    }

    [Fact]
    public void Migration_IsNotAppliedToAnotherTypeOfNumber()
    {
        cluster.Deploy<Two<decimal, int>>();

        cluster.Reject<Two<Kilos, Kilos>>(store => store.AddMigration<decimal, Kilos>(kg => new(kg))).Remedy.ShouldContain("from Int32 too");
    }

    [Fact]
    public void Migration_FromPlainJsonThatIsKept_DoesNotHideALaterRename()
    {
        cluster.Deploy<Grams>();
        cluster.Deploy<Kilos>(store => store.AddMigration<JsonElement, Kilos>(_ => new(1)));

        cluster.Reject<Mass>(store => store.AddMigration<JsonElement, Mass>(_ => new(1))).Cause.ShouldContain("has lost its member 'kg'");
        cluster.Deploy<Mass>(store => store.AddMigration<JsonElement, Kilos>(_ => new(1)).AddMigration<Kilos, Mass>(old => new(old.Kg)));
    }

    [Fact]
    public void Enum_InAPrivateFieldOfATypeWithAConverter_CannotBeReordered()
    {
        cluster.Deploy<Before.Sighting>();

        cluster.Reject<After.Sighting>().Cause.ShouldContain("that its converter gets have changed");
    }

    [Fact]
    public void Default_ThatAStoredValueHasHad_OutlastsItsInitializer()
    {
        var stored = cluster.Deploy<Grams>().Write(new(5));
        cluster.Deploy<Initialized>();

        var read = cluster.Deploy<Positional>().Read(stored);

        (read.IsAlive, read.Site, read.Tags.Count).ShouldBe((true, "home", 0));
    }

    [Fact]
    public void ElementOfATuple_AtThePositionOfOneThatWasRolledBack_IsRejected()
    {
        cluster.Deploy<Pair>();
        cluster.Deploy<WithFrames>();
        cluster.Deploy<Pair>();

        cluster.Reject<WithFee>().Cause.ShouldContain("stored at its position as 'Frames'");
        cluster.Deploy<WithFrames>();
        cluster.Deploy<WithFee>();
    }

    public sealed record Pair((int From, int To) Move);

    public sealed record WithFrames((int From, int To, int Frames) Move);

    public sealed record WithFee((int From, int To, int Fee) Move);

    public sealed class Initialized
    {
        public int Weight { get; set; }

        public bool IsAlive { get; set; } = true;

        public string Site { get; set; } = "home";

        public List<string> Tags { get; set; } = [];
    }

    public sealed record Positional(int Weight, bool IsAlive, string Site, List<string> Tags);

    public static class Before
    {
        public enum Pest { Mite, Moth }

        [JsonConverter(typeof(Unused))]
        public sealed class Sighting(Pest pest)
        {
            public int ToNumber() => (int)pest;
        }
    }

    public static class After
    {
        public enum Pest { Moth, Mite }

        [JsonConverter(typeof(Unused))]
        public sealed class Sighting(Pest pest)
        {
            public int ToNumber() => (int)pest;
        }
    }

    public sealed class Unused : JsonConverter<object>
    {
        public override bool CanConvert(Type typeToConvert) => true;

        public override object Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, object value, JsonSerializerOptions options) => throw new NotSupportedException();
    }

    public sealed record Mass(decimal Kilograms);

    public sealed record Two<TFirst, TSecond>(TFirst First, TSecond Second);

    public sealed record Grams(int Weight);

    public sealed record Ounces(int Weight);

    public sealed record Hectos(int Weight);

    public sealed record Kilos(decimal Kg);

    public sealed record WithUnit(int Weight, string Unit);

    public sealed record Holder<T>(T Value);

    public sealed record Dose(string Drug);

    public sealed record DatedDose(string Drug, int Year = 0);

    [RemovedMembers("Year")]
    public sealed record UndatedDose(string Drug);

    public sealed record UnsetDays(string Drug, ImmutableArray<int> Days);

    public sealed record EmptyDays(string Drug)
    {
        public ImmutableArray<int> Days { get; init; } = [];
    }
}
