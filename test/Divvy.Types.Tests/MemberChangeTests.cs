using System.Text.Json;
using System.Text.Json.Serialization;
using Divvy.Client.Calls;
using Divvy.Client.Storage;
using Divvy.StorageFormats.Shapes;
using Divvy.Types.Tests.Library;

namespace Divvy.Types.Tests;

/// <summary>A change of one member reads every stored value as before, or is rejected.</summary>
public sealed class MemberChangeTests
{
    private readonly Cluster cluster = new();

    public enum Stage { InProgress }

    public enum Currency { Eur }

    public enum LaterCurrency { Chf, Eur }

    public enum RenamedStage { Running }

    public enum MisspelledStage { [JsonStringEnumMemberName("InProgress")] Running }

    public enum SpelledStage { [JsonStringEnumMemberName("inProgress")] Running }

    [Fact]
    public void RenamedMember_OfAnEnumWithANamingPolicy_NeedsItsStoredSpelling()
    {
        var stored = cluster.Deploy<Stage>(CamelCase).Write(Stage.InProgress);

        cluster.Reject<RenamedStage>(CamelCase).Remedy.ShouldContain("""[JsonStringEnumMemberName("inProgress")]""", Case.Sensitive);
        cluster.Reject<MisspelledStage>(CamelCase).Remedy.ShouldContain("Keep the names");
        cluster.Deploy<SpelledStage>(CamelCase).Read(stored).ShouldBe(SpelledStage.Running);

        static void CamelCase(ShardStoreOptions store) =>
            store.Serializer = new JsonCallSerializer(new() { Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) } });
    }

    [Fact]
    public void FieldBehindAGetter_DoesNotUndoTheWriteOfAnOlderVersion()
    {
        cluster.Deploy<Named>();
        var stored = cluster.Deploy<NamedOrGuest>().Write(new());
        var older = cluster.Deploy<Named>();
        var holder = new object();
        var named = older.Read(stored, holder);
        named.Name = "Ann";

        var changed = older.Write(named, holder);

        cluster.Deploy<NamedOrGuest>().Read(changed).Name.ShouldBe("Ann");
    }

    [Fact]
    public void Members_ThatExchangeTheirClasses_AreRejected()
    {
        cluster.Deploy<Either<Debit, Credit>>();

        cluster.Reject<Either<Credit, Debit>>().Remedy.ShouldContain("AddMigration");
    }

    [Fact]
    public void TupleOfABaseClass_ThatIsReordered_IsRejected()
    {
        cluster.Deploy<MinFirst>();

        cluster.Reject<MaxFirst>().ToString().ShouldContain("has moved");
    }

    [Fact]
    public void RawJson_ThatNoLongerAllowsDuplicateProperties_IsRejected()
    {
        cluster.Deploy<Holder<JsonElement>>(store => store.Serializer = new JsonCallSerializer(new()));

        cluster.Reject<Holder<JsonElement>>(store => store.Serializer = new JsonCallSerializer(new() { AllowDuplicateProperties = false }))
            .ToString().ShouldContain("rejects duplicate properties");
    }

    [Fact]
    public void NameOfARemovedMember_CannotComeBackThroughAMigration()
    {
        cluster.Deploy<Point>();
        cluster.Deploy<Line>();

        cluster.Reject<NewPoint>(store => store.AddMigration<Line, NewPoint>(old => new(old.X, 9))).Cause.ShouldContain("an earlier one of that name");
    }

    [Fact]
    public void RemovedMember_OfATypeThatRejectsUnknownOnes_IsDropped()
    {
        var stored = cluster.Deploy<Point>().Write(new(1, 2));
        var id = cluster.Reject<StrictLine>().Id;

        cluster.Deploy<StrictLine>(store => store.AcceptChange(id)).Read(stored).X.ShouldBe(1);
    }

    [Fact]
    public void ChangeInsideAWrapperWithAConverter_IsRejected()
    {
        cluster.Deploy<Wrapped<First.Item>>();

        cluster.Reject<Wrapped<Second.Item>>().Cause.ShouldContain("is written by another converter");
    }

    [Fact]
    public void NewMember_OfAStruct_GetsItsDeclaredDefault()
    {
        var stored = cluster.Deploy<Placed>().Write(new(1));

        cluster.Deploy<Sized>().Read(stored).ShouldBe(new(1, 5));
    }

    [Fact]
    public void Initializer_OfAMemberThatAnEarlierReleaseHasLeftOut_CannotChange()
    {
        cluster.Deploy<Closed>();

        cluster.Reject<Active>().Cause.ShouldContain("its initializer or that condition has changed");
    }

    [Fact]
    public void ExtensionData_CannotTakeThePlaceOfAMember()
    {
        cluster.Deploy<WithDictionary>();

        cluster.Reject<WithExtensionData>().Cause.ShouldContain("has lost its member 'rest'");
    }

    [Fact]
    public void Field_ThatOnlySharesItsNameWithAnIgnoredProperty_IsStored()
    {
        var version = cluster.Deploy<Deletable>();
        var value = new Deletable();
        value.Delete();

        version.Read(version.Write(value)).Deleted.ShouldBeTrue();
    }

    [Fact]
    public void Value_FromBeforeAMemberWasAdded_GetsItsDefaultThroughTheMigration()
    {
        var stored = cluster.Deploy<Line>().Write(new(1));
        cluster.Deploy<WithFee>();

        var version = cluster.Deploy<Extended<Point>>(store => store.AddMigration<int, Point>(fee => new(fee, 0)));

        version.Read(stored).Added.ShouldBe(new(5, 0));
    }

    [Fact]
    public void Value_FromBeforeAMemberWasAdded_KeepsTheEnumInsideItsDefault()
    {
        var stored = cluster.Deploy<Line>().Write(new(1));
        cluster.Deploy<Extended<Priced<Currency>>>();

        cluster.Deploy<Extended<Priced<LaterCurrency>>>().Read(stored).Added.Currency.ShouldBe(LaterCurrency.Eur);
    }

    [Fact]
    public void Member_WithAConverter_BecomesNullableBesideTheOlderVersion_WithoutStoringANull()
    {
        cluster.Deploy<Extended<Cents>>();

        var version = cluster.Join<Extended<Cents?>>();

        Should.Throw<NotSupportedException>(() => version.Write(new(1, null)));
    }

    [Fact]
    public void Upgrade_AfterARollbackOfTheApplication_IsAdmitted()
    {
        cluster.Deploy<(Currency, double, Closed)>();
        cluster.Deploy<(LaterCurrency, double, Closed)>();
        cluster.AsReleased();

        var version = cluster.Deploy<(Currency, double, Closed)>();

        version.Read(version.Write((Currency.Eur, 1, new()))).Item1.ShouldBe(Currency.Eur);
    }

    [Fact]
    public void Export_FromBeforeARemovedMigration_IsRejected()
    {
        cluster.Deploy<Extended<int>>();
        var exported = ShapeImport.Detach(cluster.Record);
        var migrating = cluster.Deploy<Extended<Point>>(store => store.AddMigration<int, Point>(x => new(x, 0)));
        Import(migrating).ShouldBeNull();
        var id = cluster.Reject<Extended<Point>>().Id;

        var version = cluster.Deploy<Extended<Point>>(store => store.AcceptChange(id));

        Import(version).ShouldBe("The export is older than a migration of Point. Restore that migration first.");

        string? Import(Cluster.Version<Extended<Point>> running) => ShapeImport.Decide(cluster.Record, exported, running.Shapes.ApplicantOf(1, "")).Rejection;
    }

    public sealed record Point(int X, int Y);

    public sealed record NewPoint(int X, int Y);

    [RemovedMembers("Y")]
    public sealed record Line(int X);

    [RemovedMembers("Y")]
    [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
    public sealed record StrictLine(int X);

    public readonly record struct Placed(int X);

    public readonly record struct Priced<TCurrency>(int Amount, TCurrency Currency);

    public sealed record Extended<T>(int X, T Added = default!);

    public sealed record WithFee(int X, int Added = 5);

    public readonly record struct Sized(int X, int Size = 5);

    public sealed record WithDictionary(Dictionary<string, JsonElement> Rest);

    public sealed class WithExtensionData
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }

    public sealed class Named
    {
        public string? Name { get; set; }
    }

    public sealed class NamedOrGuest
    {
        public string? Name { get => field ?? "guest"; set; }
    }

    public sealed class Closed
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsOpen { get; set; }
    }

    public sealed class Active
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsOpen { get; set; } = true;
    }

    public sealed class Deletable
    {
        private DateOnly? deleted;

        [JsonIgnore]
        public bool Deleted => deleted is not null;

        public void Delete() => deleted = new(2027, 1, 4);
    }

    public static class First
    {
        public sealed record Item(int Size);
    }

    public static class Second
    {
        public sealed record Item([property: JsonPropertyName("length")] int Size);
    }

    [JsonConverter(typeof(Unwrapping))]
    public sealed record Wrapped<T>(T Value);

    private sealed class Unwrapping : JsonConverterFactory
    {
        public override bool CanConvert(Type typeToConvert) => true;

        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
            typeToConvert == typeof(Wrapped<First.Item>) ? new Unwrapping<First.Item>() : new Unwrapping<Second.Item>();
    }

    private sealed class Unwrapping<T> : JsonConverter<Wrapped<T>>
    {
        public override Wrapped<T> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(JsonSerializer.Deserialize<T>(ref reader, options)!);

        public override void Write(Utf8JsonWriter writer, Wrapped<T> value, JsonSerializerOptions options) => JsonSerializer.Serialize(writer, value.Value, options);
    }

    public sealed record Either<TLeft, TRight>(TLeft? Left, TRight? Right);

    public record Holder<T>(T Value);

    public sealed record MinFirst() : Holder<(int Min, int Max)>((0, 0));

    public sealed record MaxFirst() : Holder<(int Max, int Min)>((0, 0));

    public sealed record Debit(int Amount);

    public sealed record Credit(int Amount);
}
