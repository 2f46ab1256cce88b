using Divvy.Entities.Protocol;
using Divvy.Entities.Tests.Fixtures;
using Divvy.Records;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

public sealed class AuthorizationTests
{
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
        }
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void Message_FromAProcessThatIsNoInstance_HasThePolicyOfItsMethod(bool isFromHost, int guards)
    {
        var vault = new HostedType(EntityType.Of<Vault>(), typeof(Vault), _ => new Vault(), IsPerTurn: false);
        var request = new EntityRequest { Type = nameof(Vault), Delivery = new() { Messages = { new Message { Invocation = new() { Method = "Open" } } } } };

        new Hosting.EntityGuards([vault]).Of(request, isFromHost).Count().ShouldBe(guards);
    }

    [Fact]
    public async Task Policy_ThatDoesNotExist_StopsTheApplication() =>
        (await Should.ThrowAsync<Exception>(StartAsync(1, hasPolicies: false))).ToString().ShouldContain("'Vault': The AuthorizationPolicy named: 'manager' was not found");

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
