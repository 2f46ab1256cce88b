using System.Collections.Immutable;
using Divvy.Entities.Tests.Fixtures;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>New states that cannot be written. No change of one may be acknowledged.</summary>
public sealed class UnstorableStateTests
{
    [Fact]
    public async Task State_WithAClassThatCannotBeStored_FailsItsFirstCall()
    {
        await using var world = await World.StartAsync(1, more: services => services.AddEntity<Triage>().AddEntity<Pouch>());
        var entities = world.ClientFor("k");

        (await Should.ThrowAsync<Exception>(entities.Get<Triage>("k").AdmitAsync())).Message.ShouldContain("PriorityQueue");
        (await Should.ThrowAsync<Exception>(entities.Get<Pouch>("k").AddAsync())).Message.ShouldContain("Cannot serialize");
    }

    [Fact]
    public async Task InitialState_ThatIsSharedAndCannotBeCopied_FailsItsFirstCall()
    {
        await using var world = await World.StartAsync(1, more: services => services.AddEntity<Palette>());

        var failure = await Should.ThrowAsync<Exception>(world.ClientFor("k").Get<Palette>("k").MixAsync());

        failure.Message.ShouldContain("that all entities share");
    }
}

public sealed class TriageState
{
    public PriorityQueue<string, int> Waiting { get; set; } = new();
}

public sealed class Triage : Entity<TriageState>
{
    public void Admit() => State.Waiting.Enqueue("ann", 1);
}

public sealed class Coins : Dictionary<string, int>
{
    public decimal Balance { get; set; }
}

public sealed class Pouch : Entity<Coins>
{
    public void Add() => State.Balance += 5;
}

public sealed record PaletteState(List<string> Colors, ImmutableArray<int> Codes);

public sealed class Palette() : Entity<PaletteState>(() => Empty)
{
    private static readonly PaletteState Empty = new([], default);

    public void Mix()
    {
        State.Colors.Add(Key);
        State = State with { Codes = [1] };
    }
}
