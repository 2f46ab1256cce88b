using Divvy.Client.AspNetCore;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Server;
using Divvy.Client.Hosting;
using Divvy.Client.Peers;
using Divvy.Client.Tests.Calls;
using Divvy.Client.Tests.EndToEnd;
using Divvy.TestKit;
using Google.Protobuf;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.Tests.Peers;

public sealed class CallAuthorizationTests
{
    [Theory]
    [InlineData(null, false, false)]
    [InlineData("bob", true, false)]
    [InlineData("ann", true, true)]
    public async Task Authorize_IsEvaluatedAlikeForLocalAndRemoteCallers(string? user, bool isUser, bool isAnn)
    {
        await using var cluster = await new GuardedCluster
        {
            Configure = builder =>
            {
                builder.Services.AddAuthorizationBuilder()
                    .AddPolicy("ann", policy => policy.RequireUserName("ann"))
                    .AddPolicy("hosts", policy => policy.RequireClaim("divvy:role", "host").RequireClaim("divvy:user", "anonymous"));
                builder.Services.Configure<ShardCallOptions>("counters", options =>
                    options.PrepareConnection = user is null ? null : request => request.Headers.Add("X-User", user));
                builder.Services.AddShardCallHandler<Guarded>();
                builder.Services.AddShardCallHandler<bool, long>([Authorize("hosts")] (_, _, _) => new(1));
            },
        }.StartAsync();

        foreach (var caller in new[] { cluster.Caller(0), cluster.Caller(1) })
        {
            (await MayAsync(cluster, caller, new Add(1))).ShouldBe(isUser);
            (await MayAsync(cluster, caller, new AddAgain(1))).ShouldBe(isAnn);
            (await MayAsync(cluster, caller, new Unheard())).ShouldBeTrue();
            (await MayAsync(cluster, caller, true)).ShouldBeTrue();
        }
    }

    [Fact]
    public async Task Attribute_WithRequirementsOfItsOwn_IsEvaluated()
    {
        await using var cluster = await new GuardedCluster
        {
            Configure = builder => builder.Services.AddAuthorization()
                .AddShardCallHandler<bool, long>([NeedsRole("host")] (_, _, _) => new(1))
                .AddShardCallHandler<char, long>([NeedsRole("king")] (_, _, _) => new(1)),
        }.StartAsync();

        foreach (var caller in new[] { cluster.Caller(0), cluster.Caller(1) })
            (await MayAsync(cluster, caller, true), await MayAsync(cluster, caller, 'x')).ShouldBe((true, false));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Policy_ThatThrows_DeniesOnlyItsCalls_UntilItWorksAgain()
    {
        var isDown = true;
        await using var cluster = await new GuardedCluster
        {
            Configure = builder =>
            {
                builder.Services.AddAuthorizationBuilder()
                    .AddPolicy("database", policy => policy.RequireAssertion(_ => !Volatile.Read(ref isDown) ? true : throw new IOException()));
                builder.Services.AddShardCallHandler<bool, long>([Authorize("database")] (_, _, _) => new(1));
                builder.Services.AddShardCallHandler<char, long>((_, _, _) => new(1));
            },
        }.StartAsync();
        ShardCaller[] callers = [cluster.Caller(0), cluster.Caller(1)];

        foreach (var caller in callers)
            (await MayAsync(cluster, caller, true), await MayAsync(cluster, caller, 'x')).ShouldBe((false, true));
        Volatile.Write(ref isDown, false);

        foreach (var caller in callers)
            await Eventually.Until(() => MayAsync(cluster, caller, true), "another evaluation");
    }

    [Theory]
    [InlineData(true, "ann")]
    [InlineData(false, "AddAuthorization")]
    public async Task Authorize_WithoutItsPolicy_StopsTheStart(bool hasAuthorization, string named)
    {
        var builder = TestApplication.CreateBuilder();
        builder.Services.AddShardHost<CounterHandler>("counters", options => options.Servers = [new("http://127.0.0.1:1")]);
        builder.Services.AddShardCallHandler<Guarded>();
        if (hasAuthorization)
            builder.Services.AddAuthorization();
        await using var app = builder.Build();

        (await Should.ThrowAsync<InvalidOperationException>(app.StartAsync())).Message.ShouldContain(named);
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public void Allows_AForbiddenCall_OnlyIfAHostHasForwardedIt(bool isHost, bool isForwarded, bool isAllowed)
    {
        var method = new CallMethod<Add, long>(new Guarded()).AuthorizedAs(typeof(Guarded));
        var rights = new CallerRights(new("ann", isHost, PeerPurpose.Connect, new(ByteString.Empty)), new HashSet<CallGuard> { method }, null);
        rights.Allows(method, isForwarded).ShouldBe(isAllowed);
    }

    [Fact]
    public void IsCurrent_AfterTheLoginHasEnded_IsFalse()
    {
        var time = new ManualTimeProvider();
        var verifier = new PeerVerifier(mayAcceptOlderPeers: true, time);
        var rights = new CallerRights(
            new("ann", true, PeerPurpose.Connect, new(ByteString.Empty)), new HashSet<CallGuard>(), time.GetUtcNow().AddMinutes(5));
        rights.IsCurrent(verifier, time).ShouldBeTrue();
        (rights with { Peer = null }).IsCurrent(verifier, time).ShouldBeFalse();
        time.Advance(TimeSpan.FromMinutes(5));
        rights.IsCurrent(verifier, time).ShouldBeFalse();
    }

    private static async Task<bool> MayAsync<T>(GuardedCluster cluster, ShardCaller caller, T request)
    {
        try
        {
            return await caller.CallAsync<T, long>(cluster.Key, request) == 1;
        }
        catch (ShardCallException denial) when (denial is { Failure: ShardCallFailure.Forbidden, MayHaveRun: false })
        {
            return false;
        }
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class NeedsRoleAttribute(string role) : Attribute, IAuthorizationRequirementData
    {
        public string Role => role;

        public IEnumerable<IAuthorizationRequirement> GetRequirements() => [new ClaimsAuthorizationRequirement("divvy:role", [Role])];
    }

    [Authorize]
    private sealed class Guarded : IShardCallHandler<Add, long>, IShardCallHandler<AddAgain, long>, IShardCallHandler<Unheard, long>
    {
        public ValueTask<long> HandleAsync(Shard shard, Add request, CancellationToken cancellationToken) => new(1);

        [Authorize("ann")]
        public ValueTask<long> HandleAsync(Shard shard, AddAgain request, CancellationToken cancellationToken) => new(1);

        [AllowAnonymous]
        public ValueTask<long> HandleAsync(Shard shard, Unheard request, CancellationToken cancellationToken) => new(1);
    }
}
