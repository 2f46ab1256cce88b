using System.Text.Json;
using System.Text.Json.Serialization;
using Divvy.Entities.Tests.Fixtures;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>Where a state is read in another form than it had, the next turn sees that form without a restart (E35).</summary>
public sealed class InexactStateTests
{
    [Fact]
    public async Task NextTurn_SeesWhatARestartWouldRead()
    {
        await using var world = await World.StartAsync(1, more: services => services.AddEntity<Gallery>().AddEntity<Exhibit>());
        var gallery = world.ClientFor("k").Get<Gallery>("k");
        var exhibit = world.ClientFor("k").Get<Exhibit>("k");

        await gallery.RetagAsync("oil");
        (await gallery.HasAsync("OIL")).ShouldBeTrue();

        await exhibit.OpenAsync(new(2027, 1, 4, 12, 0, 0, TimeSpan.FromHours(9)));
        (await exhibit.DescribeAsync()).ShouldBe("3 0");

        await exhibit.SellAsync(50);
        (await exhibit.DescribeAsync()).ShouldBe("3 0");
    }

    [Fact]
    public async Task State_DeclaredAsObject_IsPlainJsonInTheNextTurn()
    {
        await using var world = await World.StartAsync(1, more: services => services.AddEntity<Crate>());
        var crate = world.ClientFor("k").Get<Crate>("k");

        await crate.FillAsync("oil");

        (await crate.FillAsync("ink")).ShouldBe(nameof(JsonElement));
    }

    [Fact]
    public async Task InitialState_ThatIsShared_LeaksIntoNoOtherEntity()
    {
        await using var world = await World.StartAsync(1, more: services => services.AddEntity<Easel>());
        var entities = world.ClientFor("");

        await entities.Get<Easel>("ann").AddAsync("oil");

        (await entities.Get<Easel>("bob").AddAsync("ink")).ShouldBe(["ink"]);
    }

    [Fact]
    public async Task State_ThatIsReadAsItIs_StaysInMemory()
    {
        await using var world = await World.StartAsync(1, more: services => services.AddEntity<Gallery>());
        var gallery = world.ClientFor("k").Get<Gallery>("k");

        await gallery.TagAsync("oil");

        (await gallery.TagAsync("ink")).ShouldBe(2);
    }
}

public sealed class Crate : Entity<object>
{
    public string Fill(string content)
    {
        var before = State.GetType().Name;
        State = content;
        return before;
    }
}

public sealed class Easel() : Entity<List<string>>(() => Empty)
{
    private static readonly List<string> Empty = [];

    public List<string> Add(string paint)
    {
        State.Add(paint);
        return State;
    }
}

public sealed class GalleryState
{
    public HashSet<string> Tags { get; set; } = new(StringComparer.OrdinalIgnoreCase);

    [JsonIgnore]
    public int TurnsInMemory { get; set; }
}

public sealed class Gallery : Entity<GalleryState>
{
    public void Retag(string tag) => State.Tags = [tag];

    public int Tag(string tag)
    {
        State.Tags.Add(tag);
        return ++State.TurnsInMemory;
    }

    [ReadOnly]
    public bool Has(string tag) => State.Tags.Contains(tag);
}

public sealed class ExhibitState
{
    [JsonConverter(typeof(InSeconds))]
    public DateTimeOffset OpensAt { get; set; } = DateTimeOffset.UnixEpoch;

    public Buyer Buyer { get; set; } = new(credit: 0);

    private sealed class InSeconds : JsonConverter<DateTimeOffset>
    {
        public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            DateTimeOffset.FromUnixTimeSeconds(reader.GetInt64());

        public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.ToUnixTimeSeconds());
    }
}

/// <summary>Its converter and its equality both ignore its private field.</summary>
[JsonConverter(typeof(WithoutCredit))]
public sealed class Buyer(int credit)
{
    public int Credit() => credit;

    public override bool Equals(object? obj) => obj is Buyer;

    public override int GetHashCode() => 0;

    private sealed class WithoutCredit : JsonConverter<Buyer>
    {
        public override Buyer Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(credit: 0);

        public override void Write(Utf8JsonWriter writer, Buyer value, JsonSerializerOptions options) => writer.WriteStringValue("buyer");
    }
}

public sealed class Exhibit : Entity<ExhibitState>
{
    public void Open(DateTimeOffset at) => State.OpensAt = at;

    public void Sell(int credit) => State.Buyer = new(credit);

    [ReadOnly]
    public string Describe() => $"{State.OpensAt.Hour} {State.Buyer.Credit()}";
}
