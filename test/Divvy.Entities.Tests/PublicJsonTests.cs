using System.Text.Json.Serialization;
using Divvy.Client.Calls;
using Google.Protobuf;

namespace Divvy.Entities.Tests;

public sealed class PublicJsonTests
{
    [Fact]
    public void Event_ForAStream_LosesItsPrivateFields_AndKeepsItsKeys()
    {
        var serializer = new JsonCallSerializer();
        var stored = serializer.ToJson(new List<Lot> { new(5000) { Tags = { ["#oil"] = 1 } } }, typeof(List<Lot>));

        var sent = PublicJson.Of(ByteString.CopyFrom(stored), typeof(List<Lot>), serializer.Options);

        sent.ShouldBe("""[{"tags":{"#oil":1},"isCheap":false}]""");
    }

    [Fact]
    public void Member_IsPrivateByItsDeclaration_NotByItsName()
    {
        var serializer = new JsonCallSerializer();
        var stored = serializer.ToJson(new Badge("1234") { Code = "secret", Text = "hi" }, typeof(Badge));

        var sent = PublicJson.Of(ByteString.CopyFrom(stored), typeof(Badge), serializer.Options);

        sent.ShouldBe("""{"#text":"hi"}""");
    }

    public sealed class Badge(string number)
    {
        [JsonPropertyName("pin")]
        private readonly string pin = number;

        public string Code { private get; set; } = "";

        [JsonPropertyName("#text")]
        public string Text { get; set; } = "";

        public bool Opens(string guess) => guess == pin + Code;
    }

    public sealed class Lot(decimal price)
    {
        private readonly decimal reserve = price;

        public Dictionary<string, int> Tags { get; } = [];

        public bool IsCheap => reserve < 10;
    }
}
