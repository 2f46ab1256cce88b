using Divvy.Client.AspNetCore;
using Divvy.Client.Calls.Server;
using Divvy.Client.Calls.Wire;
using Divvy.Client.Hosting;
using Divvy.Client.Peers;
using Divvy.Core.Keys;
using Divvy.Entities.Protocol;
using Divvy.Entities.Tests.Fixtures;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>The journal of an ordinary call, which owners up to version 0.4.0 leave with its caller (E13).</summary>
public sealed class CallerJournalTests
{
    [Fact]
    public async Task FirstAttempt_ThatArrivesAfterItsRetryHasCalled_MakesNoOtherCall()
    {
        await using var world = await StartAsync(2);
        var wallets = new Queue<string>(["wallet", "another wallet"]);
        world.Programs["pay"] = async run =>
        {
            await run[wallets.Dequeue()].AppendAsync("x");
            await world.Script.RunAsync("paid", default);
            return "";
        };
        world.Script.Steps["paid"] = _ => Task.Run(() => world.Cluster.FailNextWrite(), CancellationToken.None);
        var retry = NewRequest(world);
        retry.NoteRetry();
        (await world.ClientFor("k").Transport.SendAsync("k", retry, default)).IsDone.ShouldBeFalse();
        world.Script.Steps.Clear();

        var late = await world.ClientFor("k").Transport.SendAsync("k", NewRequest(world), default);

        late.Outcome.ShouldBe(Outcome.IsUnknown);
        (await world["another wallet"].ItemsAsync()).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    [InlineData(false, false, false)]
    public async Task Journal_IsSharedOnlyWithAHostThatCallsDirectly(bool isHost, bool isForwarded, bool isTrusted)
    {
        await using var world = await StartAsync(1);
        var services = world.Cluster.OwnerOf("k").Services;
        var peer = new PeerIdentity("ann", isHost, PeerPurpose.Connect, new(ByteString.Empty));
        var endpoint = services.GetRequiredKeyedService<CallEndpoint>(World.Space);
        var connection = new ServerConnection(endpoint, Stream.Null, 1000, new(peer, new HashSet<CallGuard>(), null));
        var isOfHost = connection.IsOfHost(new CallHead { IsForwarded = isForwarded });
        var host = services.GetRequiredKeyedService<ShardHost>(World.Space);
        using var admission = host.TryEnter(host.FindShard(KeyHash.Of("k"))!.Value)!;
        var request = NewRequest(world);
        request.NoteRetry();
        request.Journal = new JournalPage { Entries = { new JournalEntry { Restart = true } } }.ToByteString();

        var reply = await services.GetRequiredKeyedService<EntityHost>(World.Space)
            .HandleAsync(new Shard(host, admission, "k") { IsOfHost = isOfHost }, request, default);

        reply.Outcome.ShouldBe(isTrusted ? Outcome.Done : Outcome.Retry);
        world.Script.RunsOf("begun").ShouldBe(isTrusted ? 1 : 0);
    }

    private static async Task<World> StartAsync(int instances)
    {
        var world = await World.StartAsync(instances);
        world.Programs["pay"] = async run =>
        {
            await world.Script.RunAsync("begun", default);
            var count = await run["wallet"].AppendAsync("x");
            await world.Script.RunAsync("paid", default);
            return $"{count}";
        };
        return world;
    }

    private static EntityRequest NewRequest(World world) => new()
    {
        Type = nameof(Scripted),
        KeepsJournal = true,
        Call = new()
        {
            Invocation = new() { Method = nameof(Scripted.Run), Arguments = { world.ClientFor("k").Transport.Serializer.ToBytes("pay") } },
            Page = "test",
            Number = 1,
            RetryWindowMs = 30_000,
        },
    };
}
