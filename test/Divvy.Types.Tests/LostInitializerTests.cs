using System.Text.Json.Serialization;
using Divvy.Client.Calls;
using Divvy.Client.Storage;

namespace Divvy.Types.Tests;

/// <summary>Stored values get the initial value of a new member, or the build is rejected.</summary>
public sealed class LostInitializerTests
{
    private readonly Cluster cluster = new();

    [Fact]
    public void Initializer_AfterOneThatNeedsItsArgument_IsRejected_UntilTheTypeHasAnotherConstructor()
    {
        var stored = cluster.Deploy<Measured>().Write(new("ann"));

        cluster.Reject<MeasuredWithLimit>().Remedy.ShouldContain("a constructor without parameters");

        var read = cluster.Deploy<CreatableWithLimit>().Read(stored);
        (read.Length, read.Limit).ShouldBe((3, 5));
    }

    [Fact]
    public void Member_WithoutAnInitializer_IsAddedToSuchAType()
    {
        var stored = cluster.Deploy<Measured>().Write(new("ann"));

        cluster.Deploy<MeasuredWithNote>().Read(stored).Note.ShouldBeNull();
    }

    [Fact]
    public void Property_OfAGeneratedContract_KeepsItsInitializer()
    {
        var stored = cluster.Deploy<Sized>(Generated).Write(new(3));

        cluster.Deploy<SizedWithInit>(Generated).Read(stored).Limit.ShouldBe(5);
        cluster.Deploy<SizedWithSet>(Generated).Read(stored).Limit.ShouldBe(5);
    }

    private static void Generated(ShardStoreOptions store) => store.Serializer = new JsonCallSerializer(InitializerJson.Default.Options);

    public sealed class Measured(string text)
    {
        public int Length { get; } = text.Length;
    }

    public sealed class MeasuredWithLimit(string text)
    {
        public int Length { get; } = text.Length;

        public int Limit { get; set; } = 5;
    }

    public sealed class MeasuredWithNote(string text)
    {
        public int Length { get; } = text.Length;

        public string? Note { get; set; }
    }

    public sealed class CreatableWithLimit(string text)
    {
        public CreatableWithLimit()
            : this("")
        {
        }

        public int Length { get; } = text.Length;

        public int Limit { get; set; } = 5;
    }

    public sealed class Sized(int size)
    {
        public int Size { get; } = Math.Abs(size);
    }

    public sealed class SizedWithInit(int size)
    {
        public int Size { get; } = Math.Abs(size);

        public int Limit { get; init; } = 5;
    }

    public sealed class SizedWithSet(int size)
    {
        public int Size { get; } = Math.Abs(size);

        public int Limit { get; set; } = 5;
    }
}

[JsonSerializable(typeof(LostInitializerTests.Sized))]
[JsonSerializable(typeof(LostInitializerTests.SizedWithInit))]
[JsonSerializable(typeof(LostInitializerTests.SizedWithSet))]
internal sealed partial class InitializerJson : JsonSerializerContext;
