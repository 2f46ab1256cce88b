using System.Text.Json.Serialization;
using Divvy.Client.Calls;

namespace Divvy.Types.Tests;

/// <summary>Ignored members of types whose constructor does not get its arguments when they are read.</summary>
public sealed class DerivedFieldTests
{
    private readonly JsonCallSerializer serializer = new();

    [Fact]
    public void Member_ThatIsComputedFromAStoredArgument_FailsTheWrite() =>
        Reject(new Route("a/b")).ShouldContain("Route.Depth has [JsonIgnore], and would be read with another value");

    [Fact]
    public void Member_ThatIsComputedFromAnotherMember_FailsTheWrite() => Reject(new Polygon([3, 4])).ShouldContain("Polygon.Perimeter has [JsonIgnore]");

    [Fact]
    public void Member_ThatIsComputedFromAVariable_FailsTheWrite() => Reject(new Words("a b")).ShouldContain("Words.count has [JsonIgnore]");

    [Fact]
    public void Member_ThatACallbackRestores_IsRead() => Copy(new Restored("a/b")).Depth.ShouldBe(2);

    [Fact]
    public void Members_ThatAreNotComputedFromStoredData_AreLeftOut()
    {
        var read = Copy(new Login("ann", " secret "));

        (read.Name, read.Password, read.Length()).ShouldBe(("ANN", null, 3));
    }

    private T Copy<T>(T value) => serializer.Read<T>(serializer.ToJson(value, typeof(T)));

    private string Reject<T>(T value) => Should.Throw<NotSupportedException>(() => Copy(value)).Message;

    private sealed class Route(string text)
    {
        public string Path { get; } = text;

        [JsonIgnore]
        public int Depth { get; } = text?.Split('/').Length ?? 0;
    }

    private sealed class Polygon
    {
        public Polygon(IEnumerable<int> lengths)
        {
            Sides = [.. lengths];
            Perimeter = Sides.Sum();
        }

        public List<int> Sides { get; }

        [JsonIgnore]
        public int Perimeter { get; private set; }
    }

    private sealed class Words
    {
        [JsonIgnore]
        private readonly int count;

        public Words(string text)
        {
            var parts = text.Split(' ');
            First = parts[0];
            count = parts.Length;
        }

        public string First { get; }

        public int Count() => count;
    }

    private sealed class Restored(string text) : IJsonOnDeserialized
    {
        public string Path { get; } = text;

        [JsonIgnore]
        public int Depth { get; private set; } = text?.Split('/').Length ?? 0;

        public void OnDeserialized() => Depth = Path.Split('/').Length;
    }

    private sealed class Login(string user, string? secret)
    {
        [JsonIgnore]
        private int? length = user?.Length;

        public string? Name { get; } = user?.ToUpperInvariant();

        [JsonIgnore]
        public string? Password { get; } = secret?.Trim();

        [JsonIgnore]
        public string Trace { get; } = Guid.NewGuid().ToString();

        public int Length() => length ??= Name!.Length;
    }
}
