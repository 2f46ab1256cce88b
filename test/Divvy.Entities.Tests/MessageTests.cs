using System.Diagnostics;
using System.Globalization;
using System.Text;
using Divvy.Client.Calls;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.Entities.Protocol;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;
using Divvy.TestKit;
using Google.Protobuf;

namespace Divvy.Entities.Tests;

public sealed class MessageTests
{
    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public async Task Messages_WhileBothOwnersMoveAndCrash_AreAppliedOnceInOrder(ValueLoading loading)
    {
        await using var world = await World.StartAsync(3, loading: loading);
        string[] items = [.. Enumerable.Range(0, 200).Select(number => $"{number}")];
        var held = world.Script.Hold("70");
        foreach (var some in items.Chunk(50))
            await world["from"].TellAsync("to", some);
        await world.EnteredAsync("70");

        await world.Cluster.OwnerOf("from").CrashAsync();
        held.SetResult();
        await world.Cluster.MoveAsync("to");
        await world.AdvanceAsync(TimeSpan.FromSeconds(2));

        (await world["to"].ItemsAsync()).ShouldBe(items);
        (await world.ValuesAsync("from", ValueKind.Outbox)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Acknowledgement_OfALoneMessage_RidesOnTheSendersNextCommit()
    {
        const int Messages = 20;
        await using var world = await World.StartAsync();
        var receiver = world.KeyAwayFrom("from");
        var shards = world.ShardsOf("from");
        var shard = shards.Require(KeyHash.Of("from"));
        // The shards of an instance share their sequence numbers, so the others must be done, and this one last.
        await world.Cluster.WaitForEntitiesAsync();
        await world["from"].AppendAsync("first");
        var before = long.Parse(shard.Version.Split('/')[1], CultureInfo.InvariantCulture);
        var watch = Stopwatch.StartNew();

        for (var number = 1; number <= Messages; number++)
        {
            await world["from"].TellAsync(receiver, $"{number}");
            await Eventually.Until(
                async () => world.Script.RunsOf($"{number}") > 0
                    && (shard.HasDeferredWrites || (await world.ValuesAsync("from", ValueKind.Outbox)).Count == 0),
                "the delivery");
        }

        // The shard's tick, which follows the real clock, sends an acknowledgement alone.
        var commits = long.Parse(shard.Version.Split('/')[1], CultureInfo.InvariantCulture) - before;
        commits.ShouldBeInRange(Messages, Messages + (long)watch.Elapsed.TotalSeconds + 1);
        await world.Cluster.WaitForEntitiesAsync();
        (await world.ValuesAsync("from", ValueKind.Outbox)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Message_ThatKeepsFailing_HoldsUpTheNextUntilItIsParked_AndRunsOnceWhenRetried()
    {
        await using var world = await World.StartAsync(options: options => options.MaxAttempts = 3);
        world.Script.Fail("bad");
        await world["from"].TellAsync("to", "before", "bad", "after");
        await world.Cluster.WaitForEntitiesAsync();
        await world.AdvanceAsync(TimeSpan.FromSeconds(1));
        (await world["to"].ItemsAsync()).ShouldBe(["before"]);

        await world.AdvanceAsync(TimeSpan.FromSeconds(2));

        (await world["to"].ItemsAsync()).ShouldBe(["before", "after"]);
        var (id, parked) = (await world.ValuesAsync("to", ValueKind.Parked)).ShouldHaveSingleItem();
        var item = EntityItem.Of("to", ValueNames.Of("Probe", ValueKind.Parked, id), parked.Bytes, 0, Encoding.UTF8.GetString)!;
        (item.Call, item.Attempts, item.Note, item.Error).ShouldBe(("Append(\"bad\")", 3, "from Probe/from", "System.FormatException: bad fails."));
        world.Log.Text.ShouldContain($"Probe/to.Append is parked as {id} after 3 attempts");

        var (order, expiresMs) = EntityItem.RetryOrder("Probe", id);
        foreach (var (isRepaired, left) in new[] { (false, 1), (true, 0), (true, 0) })
        {
            if (isRepaired)
                world.Script.Steps.Clear();
            await world.WriteAsync("to", order, EntryCodec.Decode(default, expiresMs));
            await world.Cluster.WaitForEntitiesAsync();
            (await world.ValuesAsync("to", ValueKind.Parked)).Count.ShouldBe(left);
        }

        (await world["to"].ItemsAsync()).ShouldBe(["before", "after", "bad"]);
        (await world.ValuesAsync("to", ValueKind.Retry)).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("Probe", "Gone", "has no method Gone")]
    [InlineData("Gone", "Append", "does not host the entity class Gone")]
    public async Task Message_ToWhatNoLongerExists_IsParked(string type, string method, string cause)
    {
        await using var world = await World.StartAsync(1, options => options.MaxAttempts = 1);
        var envelope = new Envelope { Receiver = new() { Type = type, Key = "to" }, Message = new() { Invocation = new() { Method = method }, Position = "1" } };

        await world.WriteAsync("from", ValueNames.Of("Probe", ValueKind.Outbox, "x/1"), StoredValue.Due(envelope.ToByteArray()));
        await world.Cluster.WaitForEntitiesAsync();

        world.Log.Lines.ShouldContain(line => line.StartsWith($"{type}/to.{method} is parked", StringComparison.Ordinal) && line.Contains(cause));
        (await world.ValuesAsync("from", ValueKind.Outbox)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Outbox_AtItsLimit_RejectsTurnsUntilItDrains()
    {
        await using var world = await World.StartAsync(options: options => options.MaxOutbox = 3);
        var held = world.Script.Hold("1");
        await world["from"].TellAsync("to", "1", "2", "3");

        var rejection = await Should.ThrowAsync<EntityException>(world["from"].TellAsync("to", "lost"));
        rejection.Message.ShouldContain("MaxOutbox");
        rejection.Failure.ShouldBe(EntityFailure.Overloaded);
        held.SetResult();
        await world.Cluster.WaitForEntitiesAsync();
        await world["from"].TellAsync("to", "4");
        await world.Cluster.WaitForEntitiesAsync();

        (await world["to"].ItemsAsync()).ShouldBe(["1", "2", "3", "4"]);
    }

    [Fact]
    public async Task Outbox_ThatIsFullOfMessagesThatSend_Drains()
    {
        await using var world = await World.StartAsync(1, options => options.MaxOutbox = 1);

        await world["k"].EchoAsync(5);
        await world.Cluster.WaitForEntitiesAsync();

        (await world["k"].ItemsAsync()).ShouldBe(["echo"]);
    }

    [Fact]
    public async Task Backlog_LargerThanOneCall_IsDeliveredInParts()
    {
        await using var world = await World.StartAsync(more: services => services.AddShardCalls(World.Space, calls => calls.MaxMessageBytes = 32_000));
        var held = world.Script.Hold("first");
        await world["from"].TellAsync("to", "first");
        for (var message = 0; message < 10; message++)
            await world["from"].TellAsync("to", new string('x', 10_000));

        held.SetResult();
        await world.Cluster.WaitForEntitiesAsync();

        (await world["to"].ReadEventsAsync(after: 0).Take(11).CountAsync().AsTask().Within("the events")).ShouldBe(11);
    }

    [Fact]
    public async Task Mark_IsKeptWhileItsSenderCouldRepeat_AndThenOldDeliveriesAreRejected()
    {
        await using var world = await World.StartAsync();
        var (from, to) = (new Address { Type = "Probe", Key = "from" }, new Address { Type = "Probe", Key = "to" });
        var message = new Message { Invocation = new() { Method = "Append", Arguments = { ByteString.CopyFromUtf8("\"x\"") } }, Position = "1" };
        var old = new Delivery { Sender = from, Messages = { message }, SentMs = world.Clock.GetUtcNow().ToUnixTimeMilliseconds() };
        (await world.ClientFor("to").Transport.SendAsync("to", new() { Type = "Probe", Delivery = old }, default)).Delivered.ShouldBe(1);

        // The sender has not heard of that, and is down for a day.
        await world.WriteAsync("from", ValueNames.Of("Probe", ValueKind.Outbox, $"{to.Digest}/1"), StoredValue.Due(
            new Envelope { Receiver = to, Message = message }.ToByteArray(), old.SentMs + 86_400_000));
        foreach (var hours in new[] { 1, 1, 22, 1, 1 })
            await world.AdvanceAsync(TimeSpan.FromHours(hours));

        (await world.ValuesAsync("from", ValueKind.Outbox)).ShouldBeEmpty();
        (await world.ValuesAsync("to", ValueKind.Mark)).ShouldBeEmpty();
        (await world.ClientFor("to").Transport.SendAsync("to", new() { Type = "Probe", Delivery = old }, default)).Delivered.ShouldBe(0);
        (await world["to"].ItemsAsync()).ShouldBe(["x"]);
    }
}
