using Divvy.Commands.Output;
using Divvy.Entities;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Cli.Tests.Values;

/// <summary><c>DeadlyWorkTests</c> runs the command after real crashes.</summary>
[Trait("Category", "Slow")]
public sealed class QuarantineCommandTests
{
    [Fact]
    public async Task Release_OfAnUnknownKeyOrWithoutTheRole_IsRejected()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 2", "a");

        (await cluster.RunAsync("quarantine list")).ShouldBe("KEY  KIND  METHOD  SINCE  UNTIL\nNothing is quarantined.");
        (await cluster.RunAsync("quarantine release a/b&c", ExitCode.NotFound)).ShouldContain("a/b&c");
        await cluster.RunAsync("quarantine release k --token operate", ExitCode.Denied);
    }

    [Fact]
    public async Task Quarantine_HoldsThroughASplit_AndItsReleaseRunsTheWorkOnce()
    {
        await using var cluster = await StartAsync();
        var instance = await ParkAsync(cluster);

        await cluster.RunAsync($"split {instance.GetHost().Shards[0].Shard}");
        await LocalCluster.SettledAsync([instance], 2);
        await BoxOf(instance, "post").SendAsync(["ann", "bob"], "letter");

        await SeeAsync(cluster, "entities status", "parked +2 +message");
        await ReceivedAsync(instance, "bob", 1);
        (await cluster.RunAsync("safe", ExitCode.Failed)).ShouldContain("release the keys in 'divvy quarantine list -n default'");
        await cluster.RunAsync("quarantine release ann");
        await ReceivedAsync(instance, "ann", 2);
    }

    [Fact]
    public async Task Quarantine_WhoseLastCrashWasALostSession_EndsWithoutAnOperator()
    {
        await using var cluster = await StartAsync();
        var instance = await ParkAsync(cluster);
        await QuarantineAsync(cluster, instance.GetHost().Session.Value);

        await cluster.ExpireSessionAsync("a");

        await SeeAsync(cluster, "quarantine list", "Nothing is quarantined");
        await ReceivedAsync(instance, "ann", 1);
    }

    [Fact]
    public async Task Release_AfterTheEntityWasDeleted_DoesNotBringItBack()
    {
        await using var cluster = await StartAsync();
        var instance = await ParkAsync(cluster);

        await BoxOf(instance, "ann").CloseAsync();
        await cluster.RunAsync("quarantine release ann");

        await SeeAsync(cluster, "entities status", "^Nothing is parked");
        await ReceivedAsync(instance, "ann", 0);
    }

    [Theory]
    [InlineData("entities retry-all --yes")]
    [InlineData("quarantine release ann")]
    public async Task Import_IntoAnotherCluster_KeepsTheWorkParked_UntilItIsRetried(string command)
    {
        await using var first = await StartAsync();
        await ParkAsync(first);
        await using var second = await StartAsync();
        var instance = await second.AddInstanceAsync("b");

        await first.RunAsync(["values", "export", first.Folder.File("all")]);
        await second.RunAsync("ns pause default");
        await second.RunAsync(["values", "import", first.Folder.File("all")]);
        await second.RunAsync("ns resume default");

        await SeeAsync(second, "entities status", "parked +1 +message +Mailbox +Put +Quarantined");
        await second.RunAsync(command);
        await ReceivedAsync(instance, "ann", 1);
    }

    private static EntityRef<Mailbox> BoxOf(WebApplication instance, string key) =>
        instance.Services.GetRequiredService<EntityClient>().Get<Mailbox>(key);

    private static Task ReceivedAsync(WebApplication instance, string key, int count) =>
        Eventually.HoldsAsync(async () => (await BoxOf(instance, key).CountAsync()).ShouldBe(count));

    private static Task SeeAsync(ValueCluster cluster, string command, string pattern) =>
        Eventually.HoldsAsync(async () => (await cluster.RunAsync(command)).ShouldMatch(pattern));

    private static async Task<ValueCluster> StartAsync()
    {
        var cluster = await ValueCluster.StartAsync("--layout ranges --shards 1 --session-ttl 10s");
        cluster.ConfigureServices = services => services.AddSingleton(new PostRules { HasRoom = true }).AddEntity<Mailbox>();
        return cluster;
    }

    /// <summary>Starts an instance, which parks a quarantined message to the key <c>ann</c>.</summary>
    private static async Task<WebApplication> ParkAsync(ValueCluster cluster)
    {
        await QuarantineAsync(cluster, lastSession: -1);
        var instance = await cluster.AddInstanceAsync("a");
        await BoxOf(instance, "post").SendAsync(["ann"], "letter");
        await SeeAsync(cluster, "entities status", "parked +1 +message +Mailbox +Put +Quarantined");
        return instance;
    }

    /// <summary>Stores the verdict that follows from crashes with two different arguments.</summary>
    private static Task QuarantineAsync(ValueCluster cluster, long lastSession)
    {
        var work = new WorkName { Kind = RunKind.Message, Key = "ann", EntityClass = "Mailbox", Method = "Mailbox.Put" };
        var suspect = new Suspect
        {
            Id = work.Id.Group,
            Work = work,
            Points = 16,
            LastPoints = 4,
            LastSession = lastSession,
            Quarantines = 1,
            QuarantinedUntilMs = long.MaxValue,
            ExpiresMs = long.MaxValue,
        };
        var crashes = cluster.Running.Parts.Coordination.AdminServices.Crashes;
        return crashes.ChangeAsync(ValueCluster.Space, _ => new() { Suspects = { suspect } }, default);
    }
}
