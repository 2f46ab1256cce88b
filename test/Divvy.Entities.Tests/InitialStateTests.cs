using System.Collections.Immutable;
using Divvy.Client.Storage;
using Divvy.Entities.Tests.Fixtures;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>What the first turn of an entity stores (E35).</summary>
[Trait("Category", "Slow")]
public sealed class InitialStateTests
{
    [Fact]
    public async Task State_ThatIsSetToItsDefaults_IsStored_AndOneThatIsOnlyReadIsNot()
    {
        await using var world = await World.StartAsync(1, more: services => services.AddEntity<Preferences>());
        var entities = world.ClientFor("a");

        await entities.Get<Preferences>("replaced").ReplaceAsync(100);
        await entities.Get<Preferences>("assigned").AssignAsync(100);
        await entities.Get<Preferences>("declined").AssignIfPositiveAsync(-1);

        string[] keys = ["replaced", "assigned", "declined"];
        (await Task.WhenAll(keys.Select(key => entities.ExistsAsync(entities.Get<Preferences>(key))))).ShouldBe([true, true, false]);
    }

    [Fact]
    public async Task NewState_ThatCannotBeWritten_FailsOnlyATurnThatHasToStoreIt()
    {
        await using var world = await World.StartAsync(1, more: services => services.AddEntity<Crate>());
        var crate = world.ClientFor("a").Get<Crate>("a");

        (await crate.IsSetAsync()).ShouldBeFalse();
        await crate.LabelIfSetAsync();
        (await Should.ThrowAsync<EntityException>(crate.LabelAsync())).Message.ShouldContain("Contents.Items");
        await crate.FillAsync();
        (await crate.IsSetAsync()).ShouldBeTrue();
        await crate.EmptyAsync();

        (await world.ClientFor("a").ExistsAsync(crate)).ShouldBeFalse();
        (await crate.IsSetAsync()).ShouldBeFalse();
    }

    [Fact]
    public async Task StoredState_ThatLacksSuchAMember_CanBeReadAndCompleted()
    {
        await using var world = await World.StartAsync(1, more: services => services.AddEntity<Crate>());
        await world.WriteAsync("a", nameof(Crate), new StoredValue([.. """{"label":"old"}"""u8], 0));
        var crate = world.ClientFor("a").Get<Crate>("a");

        (await crate.IsSetAsync()).ShouldBeFalse();
        await crate.LabelIfSetAsync();
        (await world.ClientFor("a").ExistsAsync(crate)).ShouldBeTrue();
        await crate.FillAsync();

        (await crate.IsSetAsync()).ShouldBeTrue();
    }

    public sealed class Choices
    {
        public int Limit { get; set; } = 100;
    }

    public sealed class Preferences : Entity<Choices>
    {
        public void Replace(int limit) => Set(new() { Limit = limit });

        public void Assign(int limit)
        {
            ArgumentOutOfRangeException.ThrowIfNegative(limit);
            State.Limit = limit;
        }

        public void AssignIfPositive(int limit)
        {
            if (limit <= 0)
                return;
            State.Limit = limit;
        }

        private void Set(Choices choices) => State = choices;
    }

    public sealed class Contents
    {
        public ImmutableArray<int> Items { get; set; }

        public string Label { get; set; } = "";
    }

    public sealed class Crate : Entity<Contents>
    {
        public void Fill() => State.Items = [1, 2];

        public void Label() => State.Label = "fragile";

        public void LabelIfSet()
        {
            if (!State.Items.IsDefault)
                Label();
        }

        public void Empty() => ClearState();

        [ReadOnly]
        public bool IsSet() => !State.Items.IsDefault;
    }
}
