using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Coverlet.Core.Instrumentation.Tracker;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;
using Divvy.Types.Tests.Library;

namespace Divvy.Types.Tests;

/// <summary>E35: a value is proven to round-trip, or else it is read back before it is written.</summary>
public sealed class RoundTripTests
{
    private readonly JsonCallSerializer serializer = new();

    public enum Stage { Open, Paid }

    [Theory]
    [InlineData(typeof(decimal), true)]
    [InlineData(typeof(Plain), true)]
    [InlineData(typeof(Dictionary<Stage, List<Plain>>), true)]
    [InlineData(typeof(Account), true)]
    [InlineData(typeof((int, string)), true)]
    [InlineData(typeof(Checked), false)]
    [InlineData(typeof(Cents), false)]
    [InlineData(typeof(Visit), false)]
    [InlineData(typeof(HashSet<Plain>), false)]
    [InlineData(typeof(List<Normalized>), false)]
    public void OnlyOrdinaryTypes_SkipTheCheck(Type type, bool isProven) => RoundTripProof.Covers(type, serializer.Options).ShouldBe(isProven);

    [Fact]
    public void MembersThatWouldBeOmittedOrPopulated_AreStoredAsTheyAre()
    {
        var closed = new Account { IsActive = false };
        closed.Roles.Clear();

        var read = serializer.Read<Account>(Encoding.UTF8.GetBytes(Write(closed)));

        (read.IsActive, read.Roles.Count).ShouldBe((false, 0));
    }

    [Fact]
    public void Keys_IgnoreANamingPolicy()
    {
        var camel = new JsonCallSerializer(new() { DictionaryKeyPolicy = JsonNamingPolicy.CamelCase });

        Encoding.UTF8.GetString(camel.ToJson(new Dictionary<string, int> { ["Ann"] = 1 }, typeof(Dictionary<string, int>))).ShouldBe("""{"Ann":1}""");
    }

    [Fact]
    public void DefaultThatCannotBeWritten_IsStillLeftOut() => Write(new Sparse()).ShouldBe("{}");

    [Fact]
    public void ConverterThatLosesData_FailsOnlySuchValues()
    {
        Write(new Visit(DateTimeOffset.FromUnixTimeSeconds(5))).ShouldBe("""{"at":5}""");
        Reject(new Visit(DateTimeOffset.FromUnixTimeMilliseconds(5001))).ShouldContain("Visit.At. It would be read with another value");
    }

    [Fact]
    public void ValueThatItsConstructorWouldReject_IsNotWritten() => Reject(new Checked(1) { Count = -1 }).ShouldContain("cannot be read back");

    [Fact]
    public void CallbackThatChangesAValue_FailsTheWrite() => Reject(new Normalized { Names = ["Ann"] }).ShouldContain("Normalized.Names");

    [Fact]
    public void UnorderedElements_AreComparedInAnyOrder()
    {
        var written = new Dictionary<string, Plain> { ["a"] = new(1, Stage.Open), ["b"] = new(2, Stage.Paid) };

        serializer.Comparer.FindDifference(written, written.Reverse().ToDictionary()).ShouldBeNull();
        serializer.Comparer.FindDifference(written, new Dictionary<string, Plain> { ["b"] = new(3, Stage.Paid), ["a"] = written["a"] }).ShouldBe("Plain.Total");
    }

    [Fact]
    public void GetterWithTheCallsOfACoverageTool_KeepsItsName() => Write(new Covered()).ShouldBe("""{"items":[1]}""");

    private string Write<T>(T value)
    {
        var output = new ArrayBufferWriter<byte>();
        serializer.Write(output, value);
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    private string Reject<T>(T value) => Should.Throw<NotSupportedException>(() => Write(value)).Message;

    public sealed record Plain(int Total, Stage Stage)
    {
        public List<string> Tags { get; init; } = [];
    }

    public sealed record Visit([property: JsonConverter(typeof(Seconds))] DateTimeOffset At);

    public sealed class Account
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsActive { get; set; } = true;

        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public List<string> Roles { get; } = ["buyer"];
    }

    public sealed class Sparse
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public ImmutableArray<int> Items { get; set; }
    }

    public sealed class Checked
    {
        public Checked(int count)
        {
            ArgumentOutOfRangeException.ThrowIfNegative(count);
            Count = count;
        }

        public int Count { get; set; }
    }

    public sealed class Normalized : IJsonOnDeserialized
    {
        public List<string> Names { get; set; } = [];

        public void OnDeserialized() => Names = Names.ConvertAll(name => name.ToUpperInvariant());
    }

    public sealed class Covered
    {
        private readonly List<int> items = [1];

        public IReadOnlyList<int> Items
        {
            get
            {
                Hits.RecordHit(7);
                return items;
            }
        }
    }

    private sealed class Seconds : JsonConverter<DateTimeOffset>
    {
        public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            DateTimeOffset.FromUnixTimeSeconds(reader.GetInt64());

        public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.ToUnixTimeSeconds());
    }
}
