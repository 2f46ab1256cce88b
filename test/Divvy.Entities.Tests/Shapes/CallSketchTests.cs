using System.Text.Json;
using System.Text.Json.Serialization;
using Divvy.Client.Calls;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;
using static Divvy.Entities.Tests.Shapes.Builds;

namespace Divvy.Entities.Tests.Shapes;

public sealed class CallSketchTests
{
    private static readonly JsonCallSerializer serializer = new();

    [Fact]
    public void Agree_ForEqualTypes_IsAsExactAsTheBytes()
    {
        var random = new Random(73);
        var values = Enumerable.Range(0, 2500).Select(_ => Next(depth: 2)).DistinctBy(serializer.ToBytes).ToList();
        var sketches = values.ConvertAll(value => SketchOf(value));

        values.Count.ShouldBeGreaterThan(400);
        foreach (var (value, sketch) in values.Zip(sketches))
            sketches.Count(other => CallSketch.Agree(sketch, other)).ShouldBe(1, serializer.ToBytes(value).ToStringUtf8());

        Node? Next(int depth) => random.Next(depth > 0 ? 10 : 6) switch
        {
            0 => null,
            1 => (Node)new Leaf(random.Next(2)),
            2 => new() { Omitted = random.Next(3) },
            3 => new() { Flags = (FileShare)random.Next(10) },
            4 => new() { Stage = (Stage)random.Next(4) },
            5 => new() { Rest = new() { [$"{random.Next(2)}"] = JsonSerializer.SerializeToElement(random.Next(2)) } },
            6 => new() { Named = new() { [$"{random.Next(2)}"] = Next(depth - 1) } },
            _ => new() { Items = [.. Enumerable.Range(0, random.Next(3)).Select(_ => Next(depth - 1))] },
        };
    }

    [Fact]
    public void Agree_ForOtherTypes_ComparesWhatBothHave()
    {
        var first = SketchOf(new First(1, Stage.Paid));

        CallSketch.Agree(first, SketchOf(new Extended(1, LongerStage.Paid, "new"))).ShouldBeTrue();
        CallSketch.Agree(first, SketchOf(new { Stage = (Stage?)Stage.Paid, Total = 1L })).ShouldBeTrue();
        CallSketch.Agree(first, SketchOf(new Extended(2, LongerStage.Paid, null))).ShouldBeFalse();
        CallSketch.Agree(first, SketchOf(new Extended(1, LongerStage.Paying, null))).ShouldBeFalse();
        CallSketch.Agree(first, SketchOf(new First(1, Stage.Paid), "another method")).ShouldBeFalse();
    }

    /// <summary>Plain System.Text.Json writes what version 0.4.0 has sent.</summary>
    [Theory]
    [InlineData(JsonIgnoreCondition.Never)]
    [InlineData(JsonIgnoreCondition.WhenWritingNull)]
    [InlineData(JsonIgnoreCondition.WhenWritingDefault)]
    public void Write_ForDefaultsThatAReleaseHasOmitted_GivesTheSketchOfThatRelease(JsonIgnoreCondition condition)
    {
        var options = new JsonSerializerOptions(JsonSerializerDefaults.Web) { DefaultIgnoreCondition = condition };
        var current = new JsonCallSerializer(options);
        Sparse[] values = [new(), new() { Price = 0.00m }, new() { Note = "", Count = 1, Limit = 0 }, new() { Price = 1, Id = Guid.AllBitsSet }];

        foreach (var value in values)
            SketchOfJson(current.ToBytes(value)).ShouldBe(SketchOfJson(ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(value, options))), $"{value}");

        ByteString SketchOfJson(ByteString json)
        {
            var sketch = SketchWriter.Write("M", new() { Arguments = { json } }, [new("value", typeof(Sparse), true)], current).Sketch;
            sketch.ShouldNotBeEmpty();
            return sketch;
        }
    }

    [Fact]
    public void Write_GivesTheBytesThatAreStored() => SketchOf(new[] { new First(1, Stage.Paid) }).ToBase64()
        .ShouldBe("knEU7ZMDRXWybM9Ojo9norCAkzdtZqlgjNhIEClF7qLw2fdkmXiu0CqpWiQjYE+wx15CGvAn4Xo=");

    [Fact]
    public void Sketch_ThatIsTooLargeOrDamaged_AgreesWithNothing()
    {
        var deep = Enumerable.Range(0, 25).Aggregate(new Node(), (inner, _) => new() { Items = [inner] });
        var broken = new Invocation { Arguments = { ByteString.CopyFromUtf8("{") } };
        var cut = ByteString.CopyFrom(SketchOf(1).Span[..^1]);

        SketchOf(deep).ShouldBeEmpty();
        SketchWriter.Write("M", broken, [new("node", typeof(Node), true)], serializer).Sketch.ShouldBeEmpty();
        CallSketch.Agree(ByteString.Empty, ByteString.Empty).ShouldBeFalse();
        CallSketch.Agree(cut, cut).ShouldBeFalse();
    }

    [Fact]
    public void Match_AfterARenumbering_GoesByNamesAndTakesEachStepOnce()
    {
        var journal = Rerun(4096, IdentityOf(Stage.Paid), CallIdentity.Of(serializer.ToBytes(7)), IdentityOf(8) with { Hash = ByteString.Empty });

        journal.Match(IdentityOf(LongerStage.Paying)).ShouldBeNull();
        journal.Match(IdentityOf(LongerStage.Paid)).ShouldNotBeNull();
        journal.Match(IdentityOf(Stage.Paid)).ShouldBeNull();
        journal.Match(IdentityOf(7)).ShouldNotBeNull("An earlier release has stored no sketch.");
        journal.Match(IdentityOf(8)).ShouldBeNull("Its hash was erased.");
    }

    [Fact]
    public void Journal_WithSmallPages_LeavesTheSketchOut() => Rerun(80, IdentityOf(1)).Steps.Single().Sketch.ShouldBeEmpty();

    private static Journal Rerun(int pageBytes, params CallIdentity[] calls)
    {
        var first = new Journal([], pageBytes);
        foreach (var call in calls)
            first.AddIntent(new() { Once = new() }, call);
        return new([.. first.Pages.TakeChanged().Select(page => JournalPage.Parser.ParseFrom(page.Bytes))], pageBytes);
    }

    private static CallIdentity IdentityOf<T>(T value) => new(serializer.ToBytes(value), SketchOf(value), SketchOf(value));

    private static ByteString SketchOf<T>(T value, string method = "M") =>
        SketchWriter.Write(method, new() { Arguments = { serializer.ToBytes(value) } }, [new("value", typeof(T), true)], serializer).Sketch;

    private sealed record Sparse
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Note { get; init; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public decimal Price { get; init; }

        public int Count { get; init; }

        public int? Limit { get; init; }

        public Guid Id { get; init; }
    }

    [JsonDerivedType(typeof(Leaf), "leaf")]
    private record Node
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Omitted { get; init; }

        public FileShare Flags { get; init; }

        public Stage? Stage { get; init; }

        public List<Node?>? Items { get; init; }

        public Dictionary<string, Node?>? Named { get; init; }

        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }

    private sealed record Leaf(int Value) : Node;
}
