using System.Text.Json;
using System.Text.Json.Serialization;

namespace Divvy.Types.Tests;

/// <summary>Types whose values have one of several forms: unions, closed hierarchies, and classes with a classifier.</summary>
public sealed class UnionTests
{
    private readonly Cluster cluster = new();

    [Fact]
    public void Union_IsReadAsItsCase()
    {
        var version = cluster.Deploy<Order<First.Payment>>();

        foreach (var payment in new First.Payment[] { true, new First.Card("4242"), default })
            version.Read(version.Write(new(payment, [payment]))).ShouldSatisfyAllConditions(
                read => read.Last.Value.ShouldBe(payment.Value),
                read => read.All.ShouldHaveSingleItem().Value.ShouldBe(payment.Value));
    }

    [Fact]
    public void Union_WithCasesThatLookAlike_CannotBeWritten()
    {
        var version = cluster.Deploy<Ambiguous>();

        Should.Throw<NotSupportedException>(() => version.Write(new Cash(5))).Message.ShouldContain("ambiguous");
    }

    [Fact]
    public void Union_WithAClassifier_IsReadAsItsCase()
    {
        var version = cluster.Deploy<Classified>();

        version.Read(version.Write(new Cash(5))).Value.ShouldBe(new Cash(5));
    }

    [Fact]
    public void Union_WhoseCasesChange_NeedsAMigration()
    {
        var stored = cluster.Deploy<First.Payment>().Write(new First.Card("4242"));

        cluster.Deploy<Moved.Payment>().Read(stored).Value.ShouldBe(new Moved.Card("4242"));
        cluster.Reject<Renamed.Payment>();
        cluster.Reject<Fewer.Payment>();
        cluster.Reject<Hidden.Payment>();
        var migrated = cluster.Deploy<Classified>(store => store.AddMigration<First.Payment, Classified>(
            old => old is First.Card card ? card : new Cash(0)));
        migrated.Read(stored).Value.ShouldBe(new First.Card("4242"));
    }

    [Fact]
    public void Union_WhosePrivateFieldGetsAnotherType_IsRejected()
    {
        cluster.Deploy<Hidden.Payment>();

        cluster.Reject<Retyped.Payment>();
    }

    [Fact]
    public void ClosedHierarchy_CanGrow()
    {
        var stored = cluster.Deploy<First.Step>().Write(new First.Paid(5));

        cluster.Deploy<Moved.Step>().Read(stored).ShouldBe(new Moved.Paid(5));
        cluster.Reject<First.Step>().Cause.ShouldContain("Shipped");
    }

    [Fact]
    public void Classifier_ThatChoosesAnotherType_FailsTheWrite()
    {
        var version = cluster.Deploy<Guessed.Step>();

        version.Read(version.Write(new Guessed.Paid(5))).ShouldBe(new Guessed.Paid(5));
        Should.Throw<NotSupportedException>(() => version.Write(new Guessed.Refunded(5)));
    }

    [Fact]
    public void Classifier_ThatIsAdded_IsAChange()
    {
        cluster.Deploy<First.Step>();

        cluster.Reject<Guessed.Step>();
    }

    public sealed record Order<T>(T Last, List<T> All);

    public sealed record Cash(int Cents);

    public union Ambiguous(First.Card, Cash);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    public union Classified(First.Card, Cash);

    public static class First
    {
        public sealed record Card(string Number);

        public union Payment(bool, Card);

        [JsonPolymorphic(InferClosedTypePolymorphism = true)]
        public closed record Step;

        public sealed record Paid(int Cents) : Step;
    }

    public static class Moved
    {
        public sealed record Card(string Number);

        public union Payment(bool, Card);

        [JsonPolymorphic(InferClosedTypePolymorphism = true)]
        public closed record Step;

        public sealed record Paid(int Cents) : Step;

        public sealed record Shipped : Step;
    }

    public static class Renamed
    {
        public sealed record Card(string Digits);

        public union Payment(bool, Card);
    }

    public static class Fewer
    {
        public union Payment(First.Card);
    }

    public static class Hidden
    {
        public sealed class Card(string number)
        {
            public override string ToString() => number;
        }

        public union Payment(bool, Card);
    }

    public static class Retyped
    {
        public sealed class Card(long number)
        {
            public override string ToString() => $"{number}";
        }

        public union Payment(bool, Card);
    }

    public static class Guessed
    {
        [JsonPolymorphic(TypeClassifier = typeof(AlwaysPaid))]
        [JsonDerivedType(typeof(Paid), "Paid")]
        [JsonDerivedType(typeof(Refunded), "Refunded")]
        public abstract record Step;

        public sealed record Paid(int Cents) : Step;

        public sealed record Refunded(int Cents) : Step;

        public sealed class AlwaysPaid : JsonTypeClassifierFactory<Step>
        {
            public override JsonTypeClassifier CreateJsonClassifier(JsonTypeClassifierContext context, JsonSerializerOptions options) =>
                (ref _) => typeof(Paid);
        }
    }
}
