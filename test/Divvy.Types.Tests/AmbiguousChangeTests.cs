using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Divvy.Types.Tests;

/// <summary>Changes that look harmless, and would give a value another meaning.</summary>
public sealed class AmbiguousChangeTests
{
    private readonly Cluster cluster = new();

    [Fact]
    public void Structs_WhoseChangesLookLikeAMove_FailTheWrite()
    {
        var older = cluster.Deploy<Pair<Amount>>();
        var stored = cluster.Join<Pair<Money>>().Write(new() { First = new(100, "EUR"), Second = new(90, "USD") });
        var holder = new object();
        var pair = older.Read(stored, holder);

        pair.First = new(110);
        pair.Second = new(100);

        Should.Throw<Exception>(() => older.Write(pair, holder)).Message.ShouldContain("it is unclear whether the write changes");
    }

    [Fact]
    public void Structs_ChangedInPlace_KeepTheirUnknownMembers()
    {
        var older = cluster.Deploy<Pair<Amount>>();
        var newer = cluster.Join<Pair<Money>>();
        var holder = new object();
        var pair = older.Read(newer.Write(new() { First = new(100, "EUR"), Second = new(90, "USD") }), holder);

        pair.First = new(101);

        var read = newer.Read(older.Write(pair, holder));
        (read.First, read.Second).ShouldBe((new(101, "EUR"), new(90, "USD")));
    }

    [Fact]
    public void NewProperty_ThatSetsAnotherMember_IsRejected()
    {
        cluster.Deploy<Pet>();

        cluster.Reject<AliasedPet>().Cause.ShouldContain("sets other members");
    }

    [Fact]
    public void NewProperty_OverTheFieldOfAnother_OrWithASideEffect_IsRejected()
    {
        cluster.Deploy<Stock>();

        cluster.Reject<AliasedStock>().Cause.ShouldContain("sets other members");
        cluster.Reject<EmptiedStock>().Cause.ShouldContain("sets other members");
    }

    [Fact]
    public void Hotfix_AfterARollback_DoesNotIgnoreTheMembersOfTheVersionThatWasRolledBack()
    {
        cluster.Deploy<List<Amount>>();
        cluster.Deploy<List<Money>>();
        cluster.Deploy<List<Amount>>();

        var hotfix = cluster.Deploy<Amount[]>();

        Should.Throw<Exception>(() => hotfix.ReadFromReleasedCaller("""[{"cents":1,"currency":"EUR"}]""")).Message.ShouldContain("currency");
    }

    [Fact]
    public void JsonObject_IgnoresCase_AsItsInitializerDoes()
    {
        var version = cluster.Deploy<Profile>();

        var read = version.Read(version.Write(new() { Loose = { ["Email"] = "a" }, Exact = { ["Email"] = "a" } }));

        (read.Loose.ContainsKey("email"), read.Exact.ContainsKey("email")).ShouldBe((true, false));
    }

    [Fact]
    public void CachedHashCode_OfAnotherProcess_IsNotRead()
    {
        var version = cluster.Deploy<HashSet<Address>>();

        var read = version.Read("""[{"text":"a@b","#hash":7}]""");

        read.Contains(new() { Text = "a@b" }).ShouldBeTrue();
        version.Write(read).ShouldBe("""[{"text":"a@b","#hash":null}]""");
    }

    [Fact]
    public void Member_DeclaredAsTheBaseOfItsFormerType_IsRejected()
    {
        cluster.Deploy<List<Credit>>();

        cluster.Reject<List<Entry>>().Cause.ShouldContain(nameof(Credit));
    }

    [Fact]
    public void Member_ThatMovesToANewDerivedType_IsRejected()
    {
        cluster.Deploy<List<Card>>();

        cluster.Reject<List<Payment>>().Cause.ShouldContain(nameof(Card));
    }

    [Fact]
    public void Flags_OnAnEnumThatWasRenumbered_NameTheStoredNumbers()
    {
        cluster.Deploy<List<Grade>>();
        cluster.Deploy<List<SwappedGrade>>();

        cluster.Reject<List<GradeBits>>().Cause.ShouldContain("other numbers");
    }

    [Fact]
    public void Migration_OfATypeToItself_IsRejected()
    {
        Should.Throw<ArgumentException>(() => cluster.Deploy<int>(store => store.AddMigration<int?, int>(most => most ?? 3)));
        Should.Throw<ArgumentException>(() => cluster.Deploy<Amount>(store => store.AddMigration<Amount, Amount>(old => new(old.Cents * 10))));
    }

    [Fact]
    public void Getter_ThatWidensItsField_IsComputed()
    {
        var version = cluster.Deploy<Review>();
        var review = new Review();
        review.Rate(4);

        version.Read(version.Write(review)).Stars.ShouldBe(4);
    }

    [JsonDerivedType(typeof(Credit), "credit")]
    public record Entry(int Euros);

    public sealed record Credit(int Euros) : Entry(Euros);

    public sealed record Card(int Euros, string Digits);

    [JsonDerivedType(typeof(CardPayment), "card")]
    public record Payment(int Euros);

    public sealed record CardPayment(int Euros, string Digits) : Payment(Euros);

    public enum Grade { None, One, Two }

    public enum SwappedGrade { None, Two, One }

    [Flags]
    public enum GradeBits { None = 0, Two = 1, One = 2 }

    public sealed class Review
    {
        private byte stars;

        public int Stars => stars;

        public void Rate(int count) => stars = (byte)count;
    }

    public sealed class Address
    {
        private int? hash;

        public string Text { get; init; } = "";

        public override bool Equals(object? obj) => obj is Address other && other.Text == Text;

        public override int GetHashCode() => hash ??= Text.GetHashCode(StringComparison.Ordinal);
    }

    public record struct Amount(int Cents);

    public record struct Money(int Cents, string Currency = "?");

    public sealed class Pair<T>
        where T : struct
    {
        public T First { get; set; }

        public T Second { get; set; }
    }

    public class Stock
    {
        public int Count { get; set; }
    }

    public sealed class AliasedStock
    {
        private int count;

        public int Count { get => count; set => count = value; }

        public int Quantity { get => count; set => count = value; }
    }

    public sealed class EmptiedStock : Stock
    {
        public bool IsEmpty
        {
            get;
            set
            {
                field = value;
                Count = value ? 0 : Count;
            }
        }
    }

    public class Pet
    {
        public string Name { get; set; } = "";
    }

    public sealed class AliasedPet : Pet
    {
        public string PetName { get => Name; set => Name = value; }
    }

    public sealed class Profile
    {
        public JsonObject Loose { get; set; } = new(new JsonNodeOptions { PropertyNameCaseInsensitive = true });

        public JsonObject Exact { get; set; } = [];
    }
}
