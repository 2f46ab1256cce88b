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

    public sealed class Lot(decimal price)
    {
        private readonly decimal reserve = price;

        public Dictionary<string, int> Tags { get; } = [];

        public bool IsCheap => reserve < 10;
    }
}
