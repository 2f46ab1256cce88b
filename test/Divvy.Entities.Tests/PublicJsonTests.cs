using System.Text.Json.Serialization;
using Divvy.Client.Calls;
using Divvy.Entities.Tests.Fixtures;
using Divvy.TestKit;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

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

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Stream_OfAnEntity_HasNoPrivateFields()
    {
        await using var world = await Web.StartAsync(
            routes => routes.MapGet("/lots", (EntityClient entities) => entities.Get<LotBoard>("k").ToEventStream()),
            more: services => services.AddEntity<LotBoard>(),
            instances: 1);
        await world.ClientFor("k").Get<LotBoard>("k").OfferAsync();

        using var body = new StreamReader(await world.Cluster.Instances[0].CreateClient().GetStreamAsync("/lots?after=0"));

        string? line;
        do
            line = await body.ReadLineAsync().Within("the event");
        while (line?.StartsWith("data:", StringComparison.Ordinal) == false);
        line.ShouldBe("""data: {"tags":{},"isCheap":false}""");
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

public sealed class LotBoard : Entity<int, PublicJsonTests.Lot>
{
    public void Offer() => Publish(new(5000));
}
