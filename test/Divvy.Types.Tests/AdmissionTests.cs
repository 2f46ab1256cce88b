using System.Collections.ObjectModel;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Divvy.Client.Calls;
using Divvy.Client.Storage;
using Divvy.Types.Tests.Library;

namespace Divvy.Types.Tests;

/// <summary>E36: the record has what decides how a value is read, so a build that would read it differently is rejected.</summary>
public sealed class AdmissionTests
{
    private readonly Cluster cluster = new();

    [Flags]
    public enum Rights { Read = 1, Write = 2, All = 3 }

    [Flags]
    public enum MoreRights { Read = 1, Write = 2, All = 3, Delete = 4 }

    [Flags]
    public enum WiderRights { Read = 1, Write = 2, Delete = 4, All = 7 }

    public enum Plan { Free, Gold }

    public enum LaterPlan { Trial, Free, Gold }

    [Fact]
    public void OtherConverter_OnANullableMember_IsRejected()
    {
        cluster.Deploy<InSeconds>();

        cluster.Reject<InMinutes>().Cause.ShouldContain("is written by another converter");
    }

    [Fact]
    public void OtherConverter_OnAMemberThatBecomesNullable_IsRejected()
    {
        cluster.Deploy<AlwaysInSeconds>();

        cluster.Reject<InMinutes>().Cause.ShouldContain("is written by another converter");
        cluster.Deploy<InSeconds>();
    }

    [Fact]
    public void Option_ThatCannotReadAStoredNaN_IsRejected()
    {
        cluster.Deploy<Tuple<double>>();

        cluster.Reject<Tuple<Microsoft.FSharp.Core.FSharpOption<double>>>().Cause.ShouldContain("NaN");
    }

    [Fact]
    public void Collection_ThatWouldMergeMoreElements_IsRejected()
    {
        cluster.Deploy<(HashSet<Line>, Dictionary<string, int>)>();

        cluster.Reject<(HashSet<EqualLine>, Dictionary<string, int>)>().Cause.ShouldContain("merges the elements that are equal");
        cluster.Reject<(HashSet<Line>, SortedDictionary<string, int>)>().Cause.ShouldContain("merges the elements that are sorted alike");
    }

    [Fact]
    public void Set_WhoseElementsAreMigrated_IsAdmittedBesideItsPredecessor()
    {
        var stored = cluster.Deploy<HashSet<Load>>().Write([new(2)]);

        var version = cluster.Join<HashSet<Weight>>(store => store.AddMigration<Load, Weight>(old => new(old.Tons * 1000), now => new(now.Kilos / 1000)));

        version.Read(stored).ShouldBe([new(2000)]);
    }

    [Fact]
    public void Comparer_OfTheSameTypeWithOtherOptions_IsRejected()
    {
        cluster.Deploy<Words>();

        cluster.Reject<CaselessWords>().Cause.ShouldContain("IgnoreCase");
    }

    [Fact]
    public void NewMember_WithAVaryingDefault_IsRejected_AlsoBehindAGuard()
    {
        cluster.Deploy<Guarded>();

        cluster.Reject<GuardedWithToken>().Cause.ShouldContain("has another default each time");
        cluster.Reject<GuardedWithDay>().Cause.ShouldContain("has another default each time");
    }

    [Fact]
    public void NewParameter_OfARecord_NeedsADefaultOrANullableType()
    {
        cluster.Deploy<Visit>();

        cluster.Reject<VisitWith<int>>().Cause.ShouldContain("its parameter has no default value");
        cluster.Reject<VisitWithRoom>().Cause.ShouldContain("its parameter has no default value");
        cluster.Deploy<VisitWith<int?>>();
    }

    [Fact]
    public void NewEnum_BehindAGuard_KeepsItsFirstDefault()
    {
        var stored = cluster.Deploy<Guarded>().Write(new("ann"));
        cluster.Deploy<GuardedWith<Plan>>();

        cluster.Deploy<GuardedWith<LaterPlan>>().Read(stored).Plan.ShouldBe(LaterPlan.Free);
    }

    [Fact]
    public void Migration_OfTheKeysOfADictionary_IsRejected_WithARemedyThatWorks()
    {
        var stored = cluster.Deploy<Stock<int>>().Write(new(new() { [150] = 1 }));

        var change = cluster.Reject<Stock<Cents>>(store => store.AddMigration<int, Cents>(Cents.From));

        change.Remedy.ShouldStartWith("Give the member another name, copy the former type");
        var version = cluster.Deploy<PricedStock>(
            store => store.AddMigration<Stock<int>, PricedStock>(old => new(old.Counts.ToDictionary(one => Cents.From(one.Key), one => one.Value))));
        version.Read(stored).ByPrice[Cents.From(150)].ShouldBe(1);
    }

    [Fact]
    public void FlagsAsKeys_SurviveARollback_AndCannotChangeTheirCombinations()
    {
        cluster.Deploy<Stock<Rights>>();
        cluster.Reject<Stock<WiderRights>>().Cause.ShouldContain("whose combinations have changed");
        var stored = cluster.Deploy<Stock<MoreRights>>().Write(new(new() { [MoreRights.Read | MoreRights.Delete] = 1 }));

        cluster.Deploy<Stock<Rights>>().Read(stored).Counts.Keys.ShouldBe([(Rights)5]);
    }

    [Fact]
    public void Migration_ThatOnlyAddsAMember_DoesNotRunAgainAfterARollback()
    {
        var former = cluster.Deploy<Load>().Write(new(2));
        var accepted = cluster.RejectBeside<LimitedLoad>(Backfill).Id;
        var stored = cluster.Deploy<LimitedLoad>(store => Backfill(store.AcceptChange(accepted))).Write(new(2, 9));
        var unmarked = cluster.Deploy<Load>().Rewrite(stored);

        var version = cluster.Deploy<LimitedLoad>(Backfill);

        (version.Read(former).Limit, version.Read(unmarked).Limit).ShouldBe((4, 9));

        static void Backfill(ShardStoreOptions store) => store.AddMigration<Load, LimitedLoad>(old => new(old.Tons, old.Tons * 2));
    }

    [Fact]
    public void ExtensionData_ThatWouldDropAMark_IsRejected()
    {
        cluster.Deploy<Open<int>>();
        cluster.Deploy<Open<Load>>(Wrap);
        var entry = cluster.RejectBeside<OpenWithExtra>(Wrap).Id;

        cluster.RejectBeside<OpenWithExtra>(store => Wrap(store.AcceptChange(entry))).Remedy.ShouldStartWith("First deploy a version that only removes [JsonExtensionData]");

        static void Wrap(ShardStoreOptions store) => store.AddMigration<int, Load>(tons => new(tons));
    }

    [Fact]
    public void Migration_FromANullableStruct_GetsTheNull()
    {
        var stored = cluster.Deploy<Open<int?>>().Write(new());
        var version = cluster.Deploy<Open<Load>>(store => store.AddMigration<int?, Load>(tons => new(tons ?? 0), load => load.Tons == 0 ? null : load.Tons));

        version.Read(stored).Value.ShouldBe(new(0));
        version.Read(version.Write(new() { Value = new(0) })).Value.ShouldBe(new(0));
        Should.Throw<NotSupportedException>(() => version.Write(new())).Message.ShouldContain("would change a null");
    }

    [Fact]
    public void Revert_ToANullThatIsNotConverted_Fails()
    {
        cluster.Deploy<Open<string>>();
        var version = cluster.Deploy<Open<Load>>(store => store.AddMigration<string, Load>(text => new(text?.Length ?? 0), _ => null!));

        Should.Throw<NotSupportedException>(() => version.Write(new() { Value = new(0) })).Message.ShouldContain("a null is not converted");
    }

    [Fact]
    public void Type_ThatGetsTheFormOfAnEarlierOne_StillMigratesItsValues()
    {
        var stored = cluster.Deploy<Load>().Write(new(2));
        cluster.Deploy<Weight>(store => store.AddMigration<Load, Weight>(old => new(old.Tons * 1000)));
        var version = cluster.Deploy<ShortLoad>(
            store => store.AddMigration<Load, Weight>(old => new(old.Tons * 1000)).AddMigration<Weight, ShortLoad>(old => new(old.Kilos / 500)));

        (version.Read(stored).Tons, version.Read(version.Write(new(2))).Tons).ShouldBe((4, 2));
    }

    [Fact]
    public void TwoSourceTypes_ThatAreAlike_AreToldApartByTheirNames_OrRejected()
    {
        var stored = cluster.Deploy<(Load, ShortLoad)>().Write((new(1), new(1)));

        cluster.Reject<(Weight, Weight)>(store => store.AddMigration<Tons<int>, Weight>(_ => new(0)).AddMigration<Tons<long>, Weight>(_ => new(0)))
            .Cause.ShouldContain("would never run");
        var version = cluster.Deploy<(Weight, Weight)>(
            store => store.AddMigration<Load, Weight>(old => new(old.Tons * 1000)).AddMigration<ShortLoad, Weight>(old => new(old.Tons * 907)));
        version.Read(stored).ShouldBe((new(1000), new(907)));
    }

    [Fact]
    public void Revert_OfATypeThatIsStoredAlready_IsRejected()
    {
        cluster.Deploy<LimitedLoad>();

        var change = cluster.Reject<LimitedLoad>(store => store.AddMigration<Load, LimitedLoad>(old => new(old.Tons, 0), load => new(load.Tons)));

        change.Cause.ShouldContain("is stored as LimitedLoad already");
    }

    [Fact]
    public void PlainJson_OverValuesOfBothForms_IsRejected()
    {
        cluster.Deploy<Open<int>>();
        cluster.Deploy<Open<Load>>(store => store.AddMigration<int, Load>(tons => new(tons)));

        cluster.Reject<JsonElement>().Cause.ShouldContain("may still need its migration");
    }

    [Fact]
    public void OtherThingsThatDecideAboutReading_AreRecorded()
    {
        cluster.Deploy<(List<int>, JsonNode, Plan)>(ByName(allowsNumbers: true));

        cluster.Reject<(Collected, JsonNode, Plan)>(ByName(allowsNumbers: true)).Cause.ShouldContain("a collection class");
        cluster.Reject<(List<int>, JsonObject, Plan)>(ByName(allowsNumbers: true)).Cause.ShouldContain("reads only a JsonObject");
        cluster.Reject<(List<int>, JsonNode, Plan)>(ByName(allowsNumbers: false)).Cause.ShouldContain("rejects values without a name");

        static Action<ShardStoreOptions> ByName(bool allowsNumbers) =>
            store => store.Serializer = new JsonCallSerializer(new() { Converters = { new JsonStringEnumConverter(null, allowsNumbers) } });
    }

    [Fact]
    public void Constructor_ThatOnlyFillsANewMember_IsAdmitted()
    {
        var stored = cluster.Deploy<Load>().Write(new(2));

        cluster.Deploy<TaggedLoad>().Read(stored).Tags.ShouldBeEmpty();
    }

    public sealed record TaggedLoad(int Tons, List<int>? Tags = null)
    {
        public List<int> Tags { get; init; } = Tags ?? [];
    }

    public sealed record Tons<TTag>([property: JsonPropertyName("tons")] int Count);

    public sealed class Collected : Collection<int>;

    public sealed record InSeconds([property: JsonConverter(typeof(Seconds))] TimeSpan? Wait);

    public sealed record AlwaysInSeconds([property: JsonConverter(typeof(Seconds))] TimeSpan Wait);

    public sealed record InMinutes([property: JsonConverter(typeof(Minutes))] TimeSpan? Wait);

    public sealed record Stock<TKey>(Dictionary<TKey, int> Counts)
        where TKey : notnull;

    public sealed record PricedStock(Dictionary<Cents, int> ByPrice);

    public sealed record Load(int Tons);

    public sealed record ShortLoad(int Tons);

    public sealed record LimitedLoad(int Tons, int Limit);

    public sealed record Weight(int Kilos);

    public sealed record EqualLine(int Size);

    public sealed class Line
    {
        public int Size { get; set; }
    }

    public sealed class Words
    {
        public HashSet<string> All { get; set; } = new(StringComparer.InvariantCulture);
    }

    public sealed class CaselessWords
    {
        public HashSet<string> All { get; set; } = new(StringComparer.InvariantCultureIgnoreCase);
    }

    public class Open<T>
    {
        public T? Value { get; set; }

        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }

    public sealed class OpenWithExtra : Open<Load>
    {
        public Load? Extra { get; set; }
    }

    public class Guarded
    {
        public Guarded(string name)
        {
            ArgumentException.ThrowIfNullOrEmpty(name);
            Name = name;
        }

        public string Name { get; }
    }

    public sealed class GuardedWithToken : Guarded
    {
        public GuardedWithToken(string name)
            : base(name) => Token = Guid.NewGuid();

        public Guid Token { get; set; }
    }

    public sealed class GuardedWithDay(string name) : Guarded(name)
    {
        public int Day { get; set; } = DateTime.UtcNow.Day;
    }

    public sealed class GuardedWith<TPlan>(string name) : Guarded(name)
        where TPlan : struct
    {
        public TPlan Plan { get; set; }
    }

    private abstract class Span(TimeSpan unit) : JsonConverter<TimeSpan>
    {
        public override TimeSpan Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetDouble() * unit;

        public override void Write(Utf8JsonWriter writer, TimeSpan value, JsonSerializerOptions options) => writer.WriteNumberValue(value / unit);
    }

    private sealed class Seconds() : Span(TimeSpan.FromSeconds(1));

    private sealed class Minutes() : Span(TimeSpan.FromMinutes(1));

    public sealed record Visit(string Pet);

    public sealed record VisitWith<T>(string Pet, T Room);

    public sealed record VisitWithRoom(string Pet, string Room);
}
