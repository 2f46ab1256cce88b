using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;

namespace Divvy.Types.Tests;

/// <summary>Values that are stored, but must be read again before they are used, and those that need not be.</summary>
public sealed class InexactWriteTests
{
    private readonly JsonCallSerializer serializer = new();

    [Fact]
    public void IgnoredMember_ThatAConstructorWithoutItsArgumentsLoses_IsInexactUntilItIsRead()
    {
        IsInexact(new Route("a/b")).ShouldBeTrue();
        IsInexact(new Span("a/b")).ShouldBeTrue();

        IsInexact(Copy(new Route("a/b"))).ShouldBeFalse();
    }

    [Fact]
    public void AssignedSet_OfAPositionalRecord_IsInexact()
    {
        IsInexact(new Tagged(1, 2) { Tags = ["a"] }).ShouldBeTrue();

        IsInexact(new Tagged(1, 2)).ShouldBeFalse();
    }

    [Fact]
    public void Dictionary_WhoseInitialTypeReadingDoesNotCreate_IsExactOnceItIsRead() => IsInexact(Copy(new Indexed())).ShouldBeFalse();

    private T Copy<T>(T value) => serializer.Read<T>(serializer.ToJson(value, typeof(T)));

    private bool IsInexact<T>(T value)
    {
        InexactWrite.Reset();
        serializer.ToJson(value, typeof(T));
        return InexactWrite.WasSeen;
    }

    private readonly struct Span(string text)
    {
        public string Path { get; } = text;

        [JsonIgnore]
        public int Length { get; } = text.Length;
    }

    private sealed class Route(string text)
    {
        public string Path { get; } = text;

        [JsonIgnore]
        public int Depth { get; } = text?.Split('/').Length ?? 0;

        [JsonIgnore]
        public List<string> Events { get; } = [];
    }

    private sealed record Tagged(int Width, int Height)
    {
        public HashSet<string> Tags { get; init; } = new(StringComparer.OrdinalIgnoreCase);
    }

    private sealed class Indexed
    {
        public IReadOnlyDictionary<string, int> Counts { get; set; } = ImmutableDictionary<string, int>.Empty;
    }
}
