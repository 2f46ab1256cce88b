using System.Collections.Immutable;

namespace Divvy.Types.Tests;

/// <summary>A value from before a member keeps that member's first default, whatever later initializers are.</summary>
public sealed class FirstDefaultTests
{
    private readonly Cluster cluster = new();

    [Fact]
    public void Infinity_ReplacedByANumber_IsKept() => ReadLater<Bare, Unlimited, Limited>(new()).Limit.ShouldBe(double.PositiveInfinity);

    [Fact]
    public void Time_WidenedAndSetToNow_IsKept() => ReadLater<Bare, Unstamped, Stamped>(new()).At.ShouldBe(default(DateTimeOffset));

    [Fact]
    public void NestedIdentifier_ThatBecomesRandom_IsKept() => ReadLater<Bare, With<Plain>, With<Tokened>>(new()).Part.Token.ShouldBe(Guid.Empty);

    [Fact]
    public void Default_BehindAGuard_IsKept() => ReadLater<Item, OneItem, TwoItems>(new("pen")).Quantity.ShouldBe(1);

    [Fact]
    public void Default_BesideAMemberThatCannotBeWritten_IsKept() => ReadLater<Listed, OneListed, TwoListed>(new() { Tags = [1] }).Quantity.ShouldBe(1);

    private TLast ReadLater<TFirst, TSecond, TLast>(TFirst value)
    {
        var stored = cluster.Deploy<TFirst>().Write(value);
        cluster.Deploy<TSecond>();
        return cluster.Deploy<TLast>().Read(stored);
    }

    public class Bare
    {
        public int Count { get; set; }
    }

    public sealed class Unlimited : Bare
    {
        public double Limit { get; set; } = double.PositiveInfinity;
    }

    public sealed class Limited : Bare
    {
        public double Limit { get; set; } = 100;
    }

    public sealed class Unstamped : Bare
    {
        public DateTimeOffset At { get; set; }
    }

    public sealed class Stamped : Bare
    {
        public DateTimeOffset? At { get; set; } = DateTimeOffset.UtcNow;
    }

    public sealed class With<TPart> : Bare
        where TPart : new()
    {
        public TPart Part { get; set; } = new();
    }

    public sealed class Plain
    {
        public Guid Token { get; set; }
    }

    public sealed class Tokened
    {
        public Guid Token { get; set; } = Guid.NewGuid();
    }

    public class Item
    {
        public Item(string name)
        {
            ArgumentException.ThrowIfNullOrEmpty(name);
            Name = name;
        }

        public string Name { get; }
    }

    public sealed class OneItem(string name) : Item(name)
    {
        public int Quantity { get; set; } = 1;
    }

    public sealed class TwoItems(string name) : Item(name)
    {
        public int Quantity { get; set; } = 2;
    }

    public class Listed
    {
        public ImmutableArray<int> Tags { get; set; }
    }

    public sealed class OneListed : Listed
    {
        public int Quantity { get; set; } = 1;
    }

    public sealed class TwoListed : Listed
    {
        public int Quantity { get; set; } = 2;
    }
}
