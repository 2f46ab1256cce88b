using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Divvy.Client.Calls;

namespace Divvy.Client.Tests.Calls.Json;

public sealed partial class JsonCallSerializerTests
{
    private static readonly JsonCallSerializer Default = new();

    [Fact]
    public void Write_WhatPlainJsonHasCovered_IsTheSameText()
    {
        var order = new Order("o1", [new Line("nail", 2)]) { Note = "ä", Tags = new() { ["a"] = 1 } };

        Write(order).ShouldBe(JsonSerializer.Serialize(order, JsonSerializerOptions.Web));
        Write(order.Tags.Keys).ShouldBe("""["a"]""");
        Write(order.Tags.Values.Order()).ShouldBe("[1]");
        Write<object>(new { Top = 1 }).ShouldBe("""{"top":1}""");
    }

    [Fact]
    public void Read_WhatAnEarlierVersionWrote_RestoresWhatItDropped()
    {
        var cart = new Cart();
        cart.Add("nail");

        var read = Read<Cart>(JsonSerializer.Serialize(cart, JsonSerializerOptions.Web));

        read.Items.ShouldBe(["gift", "nail"]);
        read.Counts["NAIL"].ShouldBe(1);
        Read<(int, long)>("{}").ShouldBe((0, 0));
    }

    [Fact]
    public void Read_JsonNodes_KeepTheCaseOfTheirNames()
    {
        var read = Read<Nodes>("""{"links":{"aB":1},"any":[{"aB":1}],"rest":2}""");

        read.Links["AB"].ShouldBeNull();
        read.Any![0]!["AB"].ShouldBeNull();
        read.Links["AB"] = 3;
        Write(read).ShouldBe("""{"links":{"aB":1,"AB":3},"any":[{"aB":1}],"rest":2}""");
    }

    [Fact]
    public void RoundTrip_InitializersLocksAndEvents_NeitherRepeatNorFail()
    {
        var cart = new Cart();
        cart.Changed += () => { };
        cart.Add("nail");

        var read = Read<Cart>(Write(Read<Cart>(Write(cart))));
        read.Add("NAIL");

        read.Items.ShouldBe(["gift", "nail", "NAIL"]);
        (read.Counts["Nail"], read.Additions()).ShouldBe((2, 2));
        Write(read).ShouldNotContain("secret");
    }

    [Fact]
    public void Write_DerivedTypeBehindItsBase_NamesTypeMemberAndRemedy() =>
        Should.Throw<NotSupportedException>(() => Write(new Order("o1", [new Line("a", 1), new GiftLine("b")])))
            .Message.ShouldStartWith(
                "Cannot serialize Order because of Order.Lines. It is declared as Line and holds a GiftLine. Declare it as"
                + " GiftLine, or add [JsonDerivedType(typeof(GiftLine))] to Line.");

    [Fact]
    public void Write_StateThatItsConstructorRejects_FailsBeforeItIsStored() =>
        Should.Throw<NotSupportedException>(() => Write(new Account(1) { Balance = -1 }))
            .Message.ShouldContain("Account cannot be read back");

    [Fact]
    public void RoundTrip_SetterWithASideEffect_DoesNotRepeatIt() =>
        Read<Versioned>(Write(new Versioned { Value = 7 })).Version.ShouldBe(1);

    [Fact]
    public void Write_OneOfAFixedSetOfInstances_IsRejected() =>
        Should.Throw<NotSupportedException>(() => Write(Suit.Hearts)).Message.ShouldContain("fixed set");

    [Fact]
    public void RoundTrip_ComputedPropertyOfItsOwnType_Ends() =>
        Read<Vector>(Write(new Vector(3))).ShouldBe(new Vector(3));

    [Fact]
    public void RoundTrip_OwnOptionsOrGeneratedContext_CoverFieldsToo()
    {
        foreach (var options in new[] { new() { Converters = { new JsonStringEnumConverter() } }, TestJson.Default.Options })
        {
            var (serializer, cart) = (new JsonCallSerializer(options), new Cart());
            cart.Add("nail");

            var read = Read<Cart>(Write(cart, serializer), serializer);

            (read.Items.Count, read.Counts["NAIL"], read.Additions()).ShouldBe((2, 1, 1));
            Read<Order>(Write(new Order("o1", []) { Note = "n" }, serializer), serializer).Note.ShouldBe("n");
        }
    }

    /// <summary>Reflection shows as boxes and argument arrays.</summary>
    [Fact]
    public void RoundTrip_GeneratedStruct_AllocatesNoMoreThanPlainJson() =>
        AllocatedBy(new JsonCallSerializer(TestJson.Default.Options))
            .ShouldBeLessThanOrEqualTo(AllocatedBy(JsonCallSerializer.Unchecked(TestJson.Default.Options)));

    [Fact]
    public void RoundTrip_GeneratedStructWithHiddenState_KeepsIt()
    {
        var (serializer, output) = (new JsonCallSerializer(TestJson.Default.Options), new ArrayBufferWriter<byte>());
        var tally = new Tally(3, "ann").Count();

        serializer.Write(output, tally);

        serializer.Read<Tally>(output.WrittenSpan).ShouldBe(tally);
    }

    [Fact]
    public void Unchecked_IsPlainJson() =>
        Write((1, 2), JsonCallSerializer.Unchecked(JsonSerializerOptions.Web)).ShouldBe("{}");

    [Fact]
    public void Copy_IsSkippedOnlyForWhatIsDeeplyImmutable()
    {
        IsShared(new Line("a", 1)).ShouldBeTrue();
        IsShared(new Pair(new Line("a", 1), (1, "b"))).ShouldBeTrue();
        IsShared(new Line("\ud800", 1)).ShouldBeFalse();
        IsShared(new Order("o1", [])).ShouldBeFalse();
        IsShared(new Account(1)).ShouldBeFalse();
        var derived = new Pair(new GiftLine("a"), default);
        new MessageCopier<Pair>(new()).TryCopy(ref derived)!.Cause.ShouldBeOfType<NotSupportedException>();

        static bool IsShared<T>(T value)
        {
            var copy = value;
            new MessageCopier<T>(new()).TryCopy(ref copy).ShouldBeNull();
            return ReferenceEquals(copy, value);
        }
    }

    private static string Write<T>(T value, JsonCallSerializer? serializer = null)
    {
        var output = new ArrayBufferWriter<byte>();
        (serializer ?? Default).Write(output, value);
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    private static T Read<T>(string json, JsonCallSerializer? serializer = null) =>
        (serializer ?? Default).Read<T>(Encoding.UTF8.GetBytes(json));

    internal record Line(string Item, int Count);

    internal sealed record GiftLine(string Item) : Line(Item, 1);

    internal sealed record Pair(Line First, (int, string) Second);

    internal sealed record Order(string Id, List<Line> Lines)
    {
        public string? Note { get; init; }

        public IEnumerable<Line> Gifts => Lines.Select(line => new GiftLine(line.Item));

        public int Total => Lines.Sum(line => line.Count);

        public Dictionary<string, int> Tags { get; set; } = [];
    }

    internal sealed class Cart
    {
        private readonly List<string> items = ["gift"];
        private readonly object gate = new();
        private int additions;

        public event Action? Changed;

        public IReadOnlyList<string> Items => items;

        public Dictionary<string, int> Counts { get; } = new(StringComparer.OrdinalIgnoreCase);

        [JsonIgnore]
        public string Secret { get; set; } = "secret";

        public int Additions() => additions;

        public void Add(string item)
        {
            lock (gate)
            {
                items.Add(item);
                (Counts[item], additions) = (Counts.GetValueOrDefault(item) + 1, additions + 1);
            }

            Changed?.Invoke();
        }
    }

    internal sealed class Account(int balance)
    {
        public int Balance { get; set; } = balance >= 0 ? balance : throw new ArgumentOutOfRangeException(nameof(balance));
    }

    internal sealed class Versioned
    {
        public int Version { get; private set; }

        public int Value { get; set => (field, Version) = (value, Version + 1); }
    }

    internal sealed class Suit
    {
        public static readonly Suit Hearts = new("hearts");

        private Suit(string name) => Name = name;

        public string Name { get; }
    }

    internal readonly record struct Vector(double X)
    {
        public Vector Normalized => new(1);
    }

    private static long AllocatedBy(JsonCallSerializer serializer)
    {
        var (output, least) = (new ArrayBufferWriter<byte>(1_024), long.MaxValue);
        for (var round = 0; round < 5; round++)
        {
            output.ResetWrittenCount();
            var before = GC.GetAllocatedBytesForCurrentThread();
            serializer.Write(output, new Score(3, "ann"));
            var read = serializer.Read<Score>(output.WrittenSpan);
            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
            read.ShouldBe(new Score(3, "ann"));
        }

        return least;
    }

    internal readonly record struct Score(long Value, string Player);

    internal readonly record struct Tally(long Value, string Player)
    {
        private int Counted { get; init; }

        public Tally Count() => this with { Counted = Counted + 1 };
    }

    [JsonSerializable(typeof(Score))]
    [JsonSerializable(typeof(Tally))]
    [JsonSerializable(typeof(Cart))]
    [JsonSerializable(typeof(Order))]
    internal sealed partial class TestJson : JsonSerializerContext;

    private sealed class Nodes
    {
        public JsonObject Links { get; set; } = [];

        public JsonNode? Any { get; set; }

        [JsonExtensionData]
        public IDictionary<string, JsonElement>? Others { get; set; }
    }
}
