using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Divvy.Client.Calls;

namespace Divvy.Node.Tests.Storage;

/// <summary>A computed property is written as before where it works, and left out where it fails.</summary>
public sealed partial class ComputedPropertyTests
{
    public static TheoryData<string> Serializers => ["default", "generated"];

    [Theory]
    [MemberData(nameof(Serializers))]
    public void Write_PropertiesThatThrow_AreLeftOut(string serializer)
    {
        var json = Write(SerializerOf(serializer), new Ratings { Total = 6 });

        json.ShouldBe("""{"total":6,"count":0,"after":1}""");
        SerializerOf(serializer).Read<Ratings>(Encoding.UTF8.GetBytes(json)).Total.ShouldBe(6);
    }

    [Theory]
    [MemberData(nameof(Serializers))]
    public void Write_PropertiesThatWork_AreWrittenAsByPlainJson(string serializer)
    {
        var ratings = new Ratings { Total = 6, Count = 2 };

        Write(SerializerOf(serializer), ratings).ShouldBe(JsonSerializer.Serialize(ratings, JsonSerializerOptions.Web));
    }

    [Fact]
    public void Write_NaNThatTheOptionsCannotWrite_IsLeftOut()
    {
        Write(new JsonCallSerializer(JsonSerializerOptions.Web), new Ratio(0)).ShouldBe("""{"part":0}""");
        Write(new JsonCallSerializer(), new Ratio(0)).ShouldBe("""{"part":0,"share":"NaN"}""");
    }

    [Fact]
    public void Write_WithOptionsThatIgnoreProperties_StillIgnoresThem()
    {
        var ratings = new Ratings { Count = 2 };
        JsonSerializerOptions[] all =
        [
            new() { IgnoreReadOnlyProperties = true }, new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault },
        ];

        foreach (var options in all)
            Write(new JsonCallSerializer(options), ratings).ShouldNotContain("Average");
    }

    private static JsonCallSerializer SerializerOf(string name) => name == "default" ? new() : new(RatingsJson.Default.Options);

    private static string Write<T>(JsonCallSerializer serializer, T value)
    {
        var output = new ArrayBufferWriter<byte>();
        serializer.Write(output, value);
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    internal sealed class Ratings
    {
        public decimal Total { get; set; }

        public int Count { get; set; }

        public decimal Average => Total / Count;

        public string Text => $"é{Total / Count}";

        public IEnumerable<int> Shares => Enumerable.Range(1, 2).Select(share => share / Count);

        public Summary Summary => new(Count);

        [JsonConverter(typeof(JsonStringEnumConverter<DayOfWeek>))]
        public DayOfWeek Day => (DayOfWeek)(2 / Count);

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public int[]? Nothing => Count < 0 ? [] : null;

        public int After => Count + 1;
    }

    internal sealed record Summary(int Count)
    {
        public int Inverse => 10 / Count;
    }

    private sealed record Ratio(double Part)
    {
        public double Share => Part / Part;
    }

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(Ratings))]
    private sealed partial class RatingsJson : JsonSerializerContext;
}
