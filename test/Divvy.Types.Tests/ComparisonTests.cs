using System.Collections.Immutable;
using System.Net;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;
using Divvy.PostgreSql.Projections;

namespace Divvy.Types.Tests;

/// <summary>E35: reading back rejects each value that would change, and no other.</summary>
public sealed class ComparisonTests
{
    private readonly JsonCallSerializer serializer = new();

    [Fact]
    public void AssignedCollection_KeepsTheElementsThatItsInitializerWouldMerge()
    {
        var read = Copy(new Tagged { Numbers = [5, 5, 7], Counts = new() { ["a"] = 1, ["A"] = 2 } });

        (read.Numbers.Count, read.Counts.Count).ShouldBe((3, 2));
        Copy(new Tagged { Counts = { ["a"] = 1 } }).Counts["A"].ShouldBe(1);
    }

    [Fact]
    public void Json_ThatIsTooDeepToRead_IsRejected()
    {
        var deep = JsonElement.Parse(new string('[', 64) + new string(']', 64));

        Reject(new Box<JsonElement>(deep)).ShouldContain("cannot be read back");
        Reject(new Box<object>(deep)).ShouldContain("cannot be read back");
    }

    [Fact]
    public void ValuesThatOnlyLookDifferent_AreStored()
    {
        Copy(new Box<ReadOnlyMemory<float>>(default)).Value.Length.ShouldBe(0);
        Copy(new Box<JsonElement>(JsonElement.Parse("[1e99999999999]"))).Value.GetArrayLength().ShouldBe(1);
        Copy(new Box<JsonArray>([JsonValue.Create(new Named())])).Value.Count.ShouldBe(1);
        Copy(new Open { Rest = [] }).Rest.ShouldBeNull();
        Copy(new Box<Code>(default)).Value.Text.ShouldBe("");
        Copy(new Subnet(default)).Value.ShouldBe(default);
    }

    [Fact]
    public void Query_ThatGivesOtherElementsEachTime_IsStoredAsItWasWritten()
    {
        var next = 0;

        Copy(new Box<IEnumerable<Code>>(Enumerable.Range(0, 2).Select(_ => new Code($"{next++}")))).Value.ShouldBe([new("0"), new("1")]);
    }

    [Fact]
    public void Converter_ThatLosesWhatEqualsIgnores_IsRejected()
    {
        Copy(new Customer { Id = 1 }).Id.ShouldBe(1);
        Reject(new Customer { Id = 1, Credit = 50 }).ShouldContain("It would be read with another value");
    }

    [Fact]
    public void IgnoredMember_ThatTheConstructorForJsonRestores_IsRead() => Copy(new Attachment([1, 2])).Data.ToArray().ShouldBe([1, 2]);

    [Fact]
    public void LazyField_ThatHoldsAnArgument_IsRejected()
    {
        Copy(new Deferred()).Get().ShouldBe(0);
        Reject(new Deferred(5)).ShouldContain("Deferred.number");
    }

    [Fact]
    public void AddedMember_OfAClassWhoseConstructorRejectsNull_GetsItsDefault()
    {
        var read = serializer.Read<Measured>("""{"length":3}"""u8);

        (read.Length, read.Limit).ShouldBe((3, 5));
    }

    [Fact]
    public void ComputedProperty_BeyondTheDepthLimit_LeavesTheValueReadable()
    {
        var chain = Enumerable.Range(0, 61).Aggregate(new Nested(null), (next, _) => new(next));

        Copy(chain).ShouldBe(chain);
    }

    [Fact]
    public void EnumKey_WhoseNumberWouldNotBeRead_IsRejected()
    {
        var byName = new JsonCallSerializer(new() { Converters = { new JsonStringEnumConverter(allowIntegerValues: false) } });

        Should.Throw<NotSupportedException>(() => Copy(new Dictionary<DayOfWeek, int> { [(DayOfWeek)9] = 1 }, byName));
    }

    [Fact]
    public void Struct_WithBitsInItsPadding_IsStillTheDefault()
    {
        object padded = default(Padded);
        MemoryMarshal.AsBytes(new Span<Padded>(ref Unsafe.Unbox<Padded>(padded)))[1] = 0xFF;

        ValueComparer.IsDefault(padded).ShouldBeTrue();
        ValueComparer.IsDefault(new Padded(0, 1)).ShouldBeFalse();
    }

    [Fact]
    public void DefaultImmutableArray_IsStillRejected() => Reject(new Box<ImmutableArray<Code>>(default)).ShouldContain("Cannot serialize");

    [Fact]
    public void OptionsThatIgnoreCycles_StoreAllOfTheState()
    {
        var parent = new Tree();
        parent.Adopt(new());

        var read = Copy(parent, new(new() { ReferenceHandler = ReferenceHandler.IgnoreCycles }));

        (read.Count, read.Children.Count).ShouldBe((1, 1));
    }

    [Fact]
    public void Null_IsStoredDespiteTheObsoleteOption()
    {
#pragma warning disable SYSLIB0020 // Applications still set it.
        Copy(new Named { Name = null }, new(new() { IgnoreNullValues = true })).Name.ShouldBeNull();
#pragma warning restore SYSLIB0020
    }

    [Fact]
    public void GeneratedContract_KeepsTheInitializerOfAMissingMember()
    {
        var read = new JsonCallSerializer(ComparisonJson.Default.Options).Read<Limited>("""{"Name":"ann"}"""u8);

        (read.Name, read.Limit).ShouldBe(("ann", 10));
    }

    [Fact]
    public void ChosenConstructor_ThatAlsoTakesAnIgnoredMember_IsUsed() => Copy(new Link("a/b")).Depth.ShouldBe(2);

    [Fact]
    public void Projection_UsesNoConverterOfTheStoreForATypeOfPostgreSql()
    {
        var store = new JsonCallSerializer(new() { Converters = { new CentConverter() } });

        new RowShape(typeof(Box<decimal>), store).ToJson(12.5m).GetRawText().ShouldBe("12.5");
    }

    private T Copy<T>(T value, JsonCallSerializer? with = null) => (with ?? serializer).Read<T>((with ?? serializer).ToJson(value, typeof(T)));

    private string Reject<T>(T value) => Should.Throw<NotSupportedException>(() => Encoding.UTF8.GetString(serializer.ToJson(value, typeof(T)))).Message;

    public sealed record Box<T>(T Value);

    public sealed record Subnet([property: JsonConverter(typeof(NetworkConverter))] IPNetwork Value);

    public sealed record Limited(string Name)
    {
        public int Limit { get; init; } = 10;
    }

    [method: JsonConstructor]
    public sealed class Link(string path, string? kind = null)
    {
        public string Path { get; } = path;

        [JsonIgnore]
        public string Kind { get; } = kind ?? "file";

        [JsonIgnore]
        public int Depth { get; } = path?.Split('/').Length ?? 0;
    }

    public sealed class Named
    {
        public string? Name { get; set; } = "guest";
    }

    public sealed class Tagged
    {
        public ICollection<int> Numbers { get; set; } = new HashSet<int>();

        public Dictionary<string, int> Counts { get; set; } = new(StringComparer.OrdinalIgnoreCase);
    }

    public sealed class Open
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }

    public sealed class Tree
    {
        public int Count { get; private set; }

        public Tree? Parent { get; private set; }

        public List<Tree> Children { get; } = [];

        public void Adopt(Tree child)
        {
            child.Parent = this;
            Children.Add(child);
            Count++;
        }
    }

    [JsonConverter(typeof(CodeConverter))]
    public readonly record struct Code(string Text);

    [JsonConverter(typeof(CustomerConverter))]
    public sealed class Customer
    {
        public int Id { get; init; }

        public int Credit { get; init; }

        public override bool Equals(object? obj) => obj is Customer other && other.Id == Id;

        public override int GetHashCode() => Id;
    }

    /// <summary>Built like <c>DataContent</c> of Microsoft.Extensions.AI.</summary>
    private sealed class Attachment
    {
        private readonly string? encoded;
        private byte[]? data;

        public Attachment(byte[] bytes) => data = bytes;

        [JsonConstructor]
        public Attachment(string text) => encoded = text;

        public string Text => encoded ?? Convert.ToBase64String(data!);

        [JsonIgnore]
        public ReadOnlyMemory<byte> Data => data ??= Convert.FromBase64String(encoded!);
    }

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Padded(byte Small, long Large);

    private sealed class Deferred
    {
        private readonly Lazy<int> number = new(() => 0);

        public Deferred()
        {
        }

        public Deferred(int value) => number = new(() => value);

        public int Get() => number.Value;
    }

    private sealed class Measured
    {
        public Measured(string text) => Length = text.Length;

        public int Length { get; }

        public int Limit { get; init; } = 5;
    }

    private sealed record Nested(Nested? Next, int Level = 0)
    {
        public int[][][] Corners => Next is null ? [[[1]]] : [];
    }

    private sealed class CodeConverter : JsonConverter<Code>
    {
        public override Code Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, Code value, JsonSerializerOptions options) => writer.WriteStringValue(value.Text ?? "");
    }

    private sealed class CustomerConverter : JsonConverter<Customer>
    {
        public override Customer Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new() { Id = reader.GetInt32() };

        public override void Write(Utf8JsonWriter writer, Customer value, JsonSerializerOptions options) => writer.WriteNumberValue(value.Id);
    }

    private sealed class CentConverter : JsonConverter<decimal>
    {
        public override decimal Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetDecimal() / 100;

        public override void Write(Utf8JsonWriter writer, decimal value, JsonSerializerOptions options) => writer.WriteNumberValue(value * 100);
    }

    private sealed class NetworkConverter : JsonConverter<IPNetwork>
    {
        public override IPNetwork Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => IPNetwork.Parse(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, IPNetwork value, JsonSerializerOptions options) => writer.WriteStringValue(value.ToString());
    }
}

[JsonSerializable(typeof(ComparisonTests.Limited))]
internal sealed partial class ComparisonJson : JsonSerializerContext;
