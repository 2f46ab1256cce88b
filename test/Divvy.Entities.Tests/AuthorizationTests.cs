using Divvy.Client.Calls;
using Divvy.Entities.Protocol;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;
using Divvy.TestKit;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

public sealed class AuthorizationTests(RoleCluster cluster) : IClassFixture<RoleCluster>
{
    /// <summary>The field 999 with the value 1.</summary>
    private static readonly byte[] unknownField = [0xb8, 0x3e, 1];

    [Theory]
    [InlineData("fire", "{ 'fire': '~divvy/Turnstile/timer/t' }")]
    [InlineData("probe", "{ 'probe': { 'receiver': {} } }")]
    [InlineData("source.rewind", "{ 'source': { 'rewind': 0 } }")]
    [InlineData("source.skip", "{ 'source': { 'skip': 9 } }")]
    [InlineData("source.replay", "{ 'source': { 'replay': {} } }")]
    [InlineData("fill.rebuild", "{ 'fill': { 'rebuild': true } }")]
    [InlineData("fill.report", "{ 'fill': { 'projection': 'p', 'report': { 'shard': {} } } }")]
    [InlineData("part.read", "{ 'part': { 'read': true } }")]
    [InlineData("part.probe", "{ 'part': { 'probe': { 'sender': {}, 'receiver': {} } } }")]
    [InlineData("call.once.caller", "{ 'call': { 'invocation': {}, 'once': { 'caller': {} } } }")]
    [InlineData("delivery.sender.type", "{ 'delivery': { 'sender': { 'type': 'Vault' } } }")]
    [InlineData("delivery.messages.on_failure", "{ 'delivery': { 'sender': {}, 'messages': [{ 'invocation': {} }, { 'invocation': {}, 'on_failure': { 'method': 'Open' } }] } }")]
    [InlineData("delivery.messages.effect", "{ 'delivery': { 'sender': {}, 'messages': [{ 'invocation': {}, 'effect': {} }] } }")]
    public async Task RequestOfHosts_WithoutAnyPolicy_IsForbiddenOnlyToTheRoleCall(string field, string json)
    {
        var request = EntityRequest.Parser.ParseJson(json.Replace('\'', '"'));

        var denial = await SendAsync("call", request);

        denial.Outcome.ShouldBe(Outcome.Forbidden);
        denial.Error.ShouldContain($"needs the role host to send '{field}'");
        (await SendAsync("host", request)).Outcome.ShouldNotBe(Outcome.Forbidden);
        (await SendAsync("admin", request)).Outcome.ShouldNotBe(Outcome.Forbidden);
    }

    [Fact]
    public void EveryOperationAndField_IsAllowedToCallers_OrListedHereAsReservedForHosts()
    {
        string[] reserved =
        [
            "Address.type",
            "EntityRequest.counts_keys", "EntityRequest.fire", "EntityRequest.journal", "EntityRequest.probe",
            "FillOperation.claim", "FillOperation.rebuild", "FillOperation.report",
            "Invocation.lacks_marks", "Invocation.whole",
            "Message.cause", "Message.drop_command", "Message.effect", "Message.incarnation", "Message.is_outcome", "Message.on_failure",
            "Once.caller", "Once.journal", "Once.turn", // The last one only inside itself
            "PartOperation.probe", "PartOperation.read",
            "SourceOperation.replay", "SourceOperation.rewind", "SourceOperation.skip",
        ];

        Denied(EntityRequest.Descriptor, CallerFields.OfRequest([])).Distinct().ShouldBe(
            reserved, ignoreOrder: true, "List a new field here, or allow it in CallerFields and choose its policy in EntityGuards.Of.");

        static IEnumerable<string> Denied(MessageDescriptor message, AllowedFields allowed) =>
            message.Fields.InFieldNumberOrder().SelectMany(field =>
            {
                if (!allowed.Contains(field.FieldNumber))
                    return [$"{message.Name}.{field.Name}"];
                return field.FieldType == FieldType.Message && allowed[field.FieldNumber] is { } inner ? Denied(field.MessageType, inner) : [];
            });
    }

    [Theory]
    [InlineData("80", "malformed")] // Half a tag
    [InlineData("10", "malformed")] // No value
    [InlineData("0a0541", "malformed")] // Too few bytes
    [InlineData("0affffffffffffffffff01", "malformed")] // A negative length
    [InlineData("0b0c", "malformed")] // A group
    [InlineData("aa8080801000", "malformed")] // A tag of more than 32 bits
    [InlineData("aa0000", "'fire'")] // A padded tag
    [InlineData("8a01008a01021800", "'source.rewind'")] // Two messages that the parser merges
    public void Request_WithAnUnusualEncoding_IsDenied(string hex, string cause) =>
        VaultGuards().FindReservedForHosts(Convert.FromHexString(hex)).ShouldNotBeNull().ShouldContain(cause);

    [Fact]
    public void Request_WithRandomDamage_IsAllowedOnlyIfItsParsedFormIs()
    {
        var guards = VaultGuards();
        var whole = EntityRequest.Parser.ParseJson("""{ "type": "a", "delivery": { "sender": { "key": "log" }, "messages": [{ "position": "1", "invocation": { "method": "M" } }] } }""");
        var allowed = 0;
        for (var seed = 0; seed < 5000; seed++)
        {
            var random = new Random(seed);
            var bytes = whole.ToByteArray();
            for (var count = random.Next(1, 4); count > 0; count--)
                bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            if (guards.FindReservedForHosts(bytes) is not null || Record.Exception(() => EntityRequest.Parser.ParseFrom(bytes)) is not null)
                continue;

            allowed++;
            guards.FindReservedForHosts(EntityRequest.Parser.ParseFrom(bytes).ToByteArray()).ShouldBeNull($"seed {seed}");
        }

        allowed.ShouldBeInRange(1, 2500);
    }

    [Fact]
    public async Task UnknownOperation_IsForbiddenToTheRoleCall_AndTemporaryForAHost()
    {
        var request = EntityRequest.Parser.ParseFrom(unknownField);

        var ofCaller = await SendAsync("call", request);
        var ofHost = await SendAsync("host", request);

        (ofCaller.Outcome, ofHost.Outcome).ShouldBe((Outcome.Forbidden, Outcome.Unavailable));
        ofCaller.Error.ShouldContain("upgrade");
        ofHost.Error.ShouldContain("needs an upgrade");
    }

    [Fact]
    public async Task UnknownField_OfAMessageOrInvocation_IsForbiddenToTheRoleCall()
    {
        var invocation = Invocation.Parser.ParseFrom(unknownField);

        (await SendAsync("call", new() { Call = new() { Invocation = invocation } })).Error.ShouldContain("'call.invocation.999'");
        foreach (var message in new[] { Message.Parser.ParseFrom(unknownField), new() { Invocation = invocation } })
            (await SendAsync("call", new() { Delivery = new() { Messages = { message } } })).Outcome.ShouldBe(Outcome.Forbidden);
    }

    [Fact]
    public async Task PartOperation_WithoutAKind_ReadsNothing() =>
        (await SendAsync("call", new() { Part = new() })).Error.ShouldContain("needs an upgrade");

    [Fact]
    public async Task Batch_InTheNameOfAHostedSource_IsForbiddenToTheRoleCall()
    {
        var batch = cluster["call"].CreateBatch<Turnstile>($"{MemoryLog.Name}/0#{0:x16}");
        batch.Reader = 1;
        batch.Add("skipped", new(long.MaxValue), turnstile => turnstile.Add(""));

        (await Should.ThrowAsync<InvalidOperationException>(batch.DeliverAsync())).Message.ShouldContain("the name of a source");
    }

    [Fact]
    public async Task Reader_WithTheRoleCall_HasItsOwnRange()
    {
        (await DeliverAsync(reader: 1, position: 5)).ShouldBe(0);
        (await DeliverAsync(reader: 2, position: 1)).ShouldBe(0);
        (await DeliverAsync(reader: 2, position: 5)).ShouldBe(1);

        Task<int> DeliverAsync(ulong reader, long position)
        {
            var batch = cluster["call"].CreateBatch<Turnstile>("stream/shard");
            batch.Reader = reader;
            batch.Add("ranges", new(position), turnstile => turnstile.Add(""));
            return batch.DeliverAsync();
        }
    }

    [Fact]
    public async Task Client_WithTheRoleCall_CanCallReadAndDeliverRecords()
    {
        var client = cluster["call"];
        var turnstile = client.Get<Turnstile>("used");
        var large = new string('x', client.Transport.MaxMessageBytes + 1);
        var batch = client.CreateBatch<Turnstile>($"{MemoryLog.Name}/0");
        batch.Add("used", new(1), one => one.Add("x"));
        batch.Add("used", new(2), one => one.Add(large));

        await batch.DeliverAsync().WaitAsync(Eventually.Patience);
        await client.For(new EntityCallContext { User = "ann" }).Get<Turnstile>("used").WithIdempotencyKey("once").AddAsync("x");
        await turnstile.WaitForProjectionsAsync();
        await client.GetPartition(MemoryLog.Name, "0").GetStatusAsync();

        (await turnstile.CountAsync()).ShouldBe(large.Length + 2);
        (await client.ExistsAsync(turnstile)).ShouldBeTrue();
        (await client.ListAsync<Turnstile>().ToListAsync()).ShouldContain("used");
        (await client.Transport.PollAsync(nameof(Turnstile), "used", -1, 1)).IsDone.ShouldBeTrue();
        (await SendAsync("call", new() { Source = new() { Claim = "stream" } })).IsDone.ShouldBeTrue();
        (await SendAsync("call", new() { Record = new() { Attempt = 1, RetentionMs = 1000, Begin = new() } })).IsDone.ShouldBeTrue();
        (await Should.ThrowAsync<EntityException>(client.GetProjectionStatusAsync("none"))).Failure.ShouldBe(EntityFailure.UnknownMethod);
    }

    [Fact]
    public async Task Instance_WhoseRouterHasOnlyTheRoleCall_DeliversItsMessages()
    {
        await cluster["call"].Get<Turnstile>(cluster.KeyOf(0)).PassAsync(cluster.KeyOf(1));

        await Eventually.Until(async () => await cluster["call"].Get<Turnstile>(cluster.KeyOf(1)).CountAsync() == 1, "the message");
    }

    [Fact]
    public async Task Request_WithoutAKey_ListsOnlyIfItAsksForAList()
    {
        await using var world = await StartAsync(1, hasPolicies: true);
        await world.ClientFor("k").Get<Till>("k").OpenVaultAsync();
        await world.Cluster.WaitForEntitiesAsync();
        var caller = world.Cluster.Instances[0].Services.GetRequiredService<ShardCaller>();

        var reply = await caller.CallShardAsync<EntityRequest, EntityReply>(caller.Router.Table.Entries.First().Shard, new() { Type = nameof(Vault) });

        reply.Outcome.ShouldBe(Outcome.Unavailable);
    }

    [Theory]
    [InlineData("Vault", "{ 'type': 'Vault', 'call': { 'invocation': { 'method': 'OfALaterVersion' } } }")]
    [InlineData("Vault.Open", "{ 'type': 'Till', 'delivery': { 'sender': { 'type': 'Vault' }, 'messages': [{ 'on_failure': { 'method': 'Open' } }] } }")]
    public void UnknownMethodOrFailureHandler_OfAGuardedClass_HasAPolicy(string guard, string json) =>
        VaultGuards().Of(EntityRequest.Parser.ParseJson(json.Replace('\'', '"')), isFromHost: false).ShouldHaveSingleItem().Name.ShouldBe(guard);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Caller_LocalOrRemote_CanUseOnlyWhatItsPoliciesAllow(int instances)
    {
        await using var world = await StartAsync(instances, hasPolicies: true);
        var vault = world.ClientFor("k").Get<Vault>("k");
        var till = world.ClientFor("k").Get<Till>("k");

        await ForbiddenAsync(vault.OpenAsync());
        await ForbiddenAsync(vault.ReadEventsAsync().FirstAsync().AsTask());
        await ForbiddenAsync(world.ClientFor("k").ListAsync<Vault>().CountAsync().AsTask());
        await ForbiddenAsync(till.EmptyAsync());
        (await vault.CountAsync()).ShouldBe(0);
        await till.OpenVaultAsync();
        await world.Cluster.WaitForEntitiesAsync();

        (await vault.CountAsync()).ShouldBe(1);

        static async Task ForbiddenAsync(Task call)
        {
            var failure = await Should.ThrowAsync<EntityException>(call);
            (failure.Failure, failure.MayHaveRun).ShouldBe((EntityFailure.Forbidden, false));
            failure.Message.ShouldMatch("authorization policy of '(Vault|Vault.Open|Till.Empty)'");
        }
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void Message_FromAProcessThatIsNoInstance_HasThePolicyOfItsMethod(bool isFromHost, int guards)
    {
        var request = new EntityRequest { Type = nameof(Vault), Delivery = new() { Messages = { new Message { Invocation = new() { Method = "Open" } } } } };

        VaultGuards().Of(request, isFromHost).Count().ShouldBe(guards);
    }

    [Fact]
    public async Task Policy_ThatDoesNotExist_StopsTheApplication() =>
        (await Should.ThrowAsync<Exception>(StartAsync(1, hasPolicies: false))).ToString().ShouldContain("'Vault': The AuthorizationPolicy named: 'manager' was not found");

    private static EntityGuards VaultGuards() =>
        new([new HostedType(EntityType.Of<Vault>(), typeof(Vault), _ => new Vault(), IsPerTurn: false)], sources: []);

    private ValueTask<EntityReply> SendAsync(string role, EntityRequest request) => cluster[role].Transport.SendAsync("k", request, default);

    private static Task<World> StartAsync(int instances, bool hasPolicies) => World.StartAsync(instances, more: services =>
        services.AddEntity<Vault>().AddEntity<Till>().AddAuthorization(options =>
        {
            options.AddPolicy("instance", policy => policy.RequireClaim("divvy:role", "host"));
            options.AddPolicy("owner", policy => policy.RequireClaim("divvy:user", "owner"));
            if (hasPolicies)
                options.AddPolicy("manager", policy => policy.RequireClaim("divvy:user", "manager"));
        }));
}

[Authorize("manager")]
public sealed class Vault : Entity<int, string>
{
    public void Open() => State++;

    [AllowAnonymous]
    [ReadOnly]
    public int Count() => State;
}

public sealed class Till : Entity<int>
{
    [Authorize("instance")]
    public void OpenVault() => Send<Vault>(Key).Open();

    [Authorize("owner")]
    public void Empty() => State = 0;
}
