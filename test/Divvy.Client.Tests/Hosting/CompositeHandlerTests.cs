using System.Text;
using Divvy.Client.Hosting;

namespace Divvy.Client.Tests.Hosting;

public sealed class CompositeHandlerTests
{
    private static readonly ShardContext shard = new()
    {
        Namespace = "game",
        Shard = new("0"),
        Range = default,
        Generation = default,
        Attempt = 1,
        Reason = "",
        OwnershipEnded = default,
    };

    private readonly List<string> calls = [];

    [Theory]
    [InlineData("ab", "ab", "a adds A, b adds B")]
    [InlineData("ab", "ba", "b adds B, a adds A")]
    [InlineData("ab", "b", "b adds B")]
    [InlineData("a", "ab", "a adds A, b adds ")]
    public async Task State_BetweenVersionsWithOtherHandlers_ReachesItsOwn(string sender, string receiver, string expected)
    {
        var state = await Of(sender).PrepareDropAsync(shard, default);
        calls.Clear();

        await Of(receiver).AddAsync(shard, state, default);
        await Of(receiver).InheritAsync(shard, [new FormerShard(new("1"), default, default, state)], default);

        string.Join(", ", calls).ShouldBe($"{expected}, {expected}");
    }

    [Fact]
    public async Task State_OfASoleHandler_IsSentAsItIs() =>
        (await Of("a").PrepareDropAsync(shard, default))!.State.ToArray().ShouldBe("A"u8.ToArray());

    [Fact]
    public async Task State_Truncated_IsNoState()
    {
        var whole = (await Of("ab").PrepareDropAsync(shard, default))!.State;

        await Of("b").AddAsync(shard, new HandOver(whole[..^1]), default);

        calls[^1].ShouldBe("b adds ");
    }

    [Fact]
    public async Task Handler_Fails_TheOthersAreTakenBackAndDropped()
    {
        await Should.ThrowAsync<IOException>(Of("a!").AddAsync(shard, null, default).AsTask());
        await Should.ThrowAsync<IOException>(Of("!b").PrepareDropAsync(shard, default).AsTask());
        await Should.ThrowAsync<IOException>(Of("a!").DropAsync(shard, default).AsTask());

        calls.ShouldBe(["a adds ", "a yields", "b yields", "b adds B", "a drops"]);
    }

    [Fact]
    public async Task Activation_ThatIsRolledBack_EndsBeforeTheNextOne()
    {
        var (first, second) = (new RecordingHandler(), new Handler<long>("!", calls));
        var composite = new CompositeHandler([first, second]);
        var owned = new ShardContext
        {
            Namespace = "game",
            Shard = new("0"),
            Range = default,
            Generation = default,
            Attempt = 1,
            Reason = "",
            OwnershipEnded = default,
            LinkOwnership = other => other,
        };
        await Should.ThrowAsync<IOException>(composite.AddAsync(owned, null, default).AsTask());
        var earlier = await first.ExpectAsync("add");
        var ended = (Earlier: false, Later: true);
        first.OnAdd = (later, _, _) =>
        {
            ended = (earlier.OwnershipEnded.IsCancellationRequested, later.OwnershipEnded.IsCancellationRequested);
            return Task.CompletedTask;
        };

        await Should.ThrowAsync<IOException>(composite.AddAsync(owned, null, default).AsTask());

        ended.ShouldBe((true, false));
    }

    private CompositeHandler Of(string letters) => new(
        [.. letters.Select(letter => letter == 'a' ? new Handler<int>("a", calls) : (IShardHandler)new Handler<long>($"{letter}", calls))]);

    /// <summary>The type argument makes it a class of its own. The one named <c>!</c> fails.</summary>
    private sealed class Handler<T>(string name, List<string> calls) : IShardHandler
    {
        public ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken) =>
            Note($"adds {Encoding.UTF8.GetString(state?.State.ToArray() ?? [])}");

        public ValueTask InheritAsync(ShardContext shard, IReadOnlyList<FormerShard> former, CancellationToken cancellationToken) =>
            AddAsync(shard, former[0].State, cancellationToken);

        public async ValueTask<HandOver?> PrepareDropAsync(ShardContext shard, CancellationToken cancellationToken)
        {
            await Note("yields");
            return new HandOver(Encoding.UTF8.GetBytes(name.ToUpperInvariant()));
        }

        public ValueTask DropAsync(ShardContext shard, CancellationToken cancellationToken) => Note("drops");

        private ValueTask Note(string call)
        {
            calls.Add(name == "!" ? throw new IOException() : $"{name} {call}");
            return default;
        }
    }
}
