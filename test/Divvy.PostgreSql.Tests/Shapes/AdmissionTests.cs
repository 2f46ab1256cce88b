using System.Net;
using Divvy.Client.Storage;
using Divvy.Testing;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Divvy.TestKit.Databases;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static Divvy.PostgreSql.Tests.Shapes.ShapeCluster;

namespace Divvy.PostgreSql.Tests.Shapes;

/// <summary>The admission of instances by the record of shapes, on every engine.</summary>
[Trait("Category", "Slow")]
public sealed class AdmissionTests(Postgres postgres) : IClassFixture<Postgres>
{
    public static TheoryData<string> Engines =>
        InstalledFactAttribute.Find("initdb") is null ? ["servers", "custom"] : ["servers", "custom", "postgres"];

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task BreakingBuild_BesideAnother_ForwardsAndIsNotReady(string engine)
    {
        await using var cluster = await StartAsync(StoreOf(engine));
        var first = await cluster.ServeAsync("a", Builds.First);

        var renamed = await cluster.StartAsync("b", Builds.Renamed);

        await renamed.HealthSaysAsync("[EntityName(\"Order\")]");
        (await HealthOfAsync(renamed)).ShouldBe(HealthStatus.Unhealthy);
        foreach (var key in Enumerable.Range(0, 8))
            (await renamed.SendAsync(HttpMethod.Post, $"{key}")).ShouldBe((HttpStatusCode.OK, "1"));
        await ShardsOf(renamed).Shapes.RefreshAsync(default);
        cluster.Log.Entries.Where(line => line.StartsWith("Error", StringComparison.Ordinal)).ShouldHaveSingleItem()
            .ShouldEndWith("AddShardStore(\"game\", store => ...). See docs/guides/versions.md.");
        (await first.GetHost().DrainAsync()).ShouldBeFalse();
        first.GetHost().HasNoSuccessor.ShouldBeTrue();
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task IncompatibleBuilds_ThatReadTheSameRecord_OnlyOneIsAdmitted(string engine)
    {
        await using var cluster = await StartAsync(StoreOf(engine));
        var haveRead = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var reads = 0;
        cluster.Intercept = async (_, next) =>
        {
            var response = await next();
            if (Interlocked.Increment(ref reads) == 2)
                haveRead.SetResult();
            await haveRead.Task;
            return response;
        };

        WebApplication[] both = [await cluster.StartAsync("a", Builds.First), await cluster.StartAsync("b", Builds.Renamed)];

        await Task.WhenAll(both.Select(DecidedAsync));
        var admitted = both.Where(app => ShardsOf(app).ShapeRejection is null).ShouldHaveSingleItem();
        await LocalCluster.SettledAsync([admitted], 2);
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task RejectedBuild_ToWhichAMoveHasFailed_ServesOnceTheOtherVersionHasStopped(string engine)
    {
        await using var cluster = await StartAsync(StoreOf(engine));
        var first = await cluster.ServeAsync("a", Builds.First);
        var mayDecide = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        cluster.Intercept = async (request, next) =>
        {
            await mayDecide.Task;
            var isUnreported = request.HasRejection && cluster.Instances[^1].GetHost().LoadProblem is null;
            return isUnreported ? new() : await next();
        };
        var second = await cluster.StartAsync("b", Builds.OtherArgument);
        await Eventually.Until(() => second.GetHost().Shards.Count > 0, "a move");
        (await HealthOfAsync(second)).ShouldBe(HealthStatus.Unhealthy);
        mayDecide.SetResult();
        await Eventually.Until(() => second.GetHost().LoadProblem is not null, "the failure of the move");
        cluster.Intercept = (_, next) => next();
        (await second.SendAsync(HttpMethod.Post)).ShouldBe((HttpStatusCode.OK, "1"));

        await cluster.StopAsync(first);

        await LocalCluster.SettledAsync([second], 2);
        (await second.AddAsync()).ShouldBe(2);
        (await HealthOfAsync(second)).ShouldBe(HealthStatus.Healthy);
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Shard_FromALaterVersion_IsLoadedWithItsRecord(string engine)
    {
        await using var cluster = await StartAsync(StoreOf(engine));
        var first = await cluster.ServeAsync("a", Builds.First);
        var second = await cluster.StartAsync("b", Builds.InsertedMember);
        await LocalCluster.SettledAsync([first, second], 2);
        var key = second.FindOwnedKey();
        await second.Services.GetRequiredService<ShardStore>().SetAsync(key, Builds.LaterStatus.Paid);

        await cluster.StopAsync(second);

        await LocalCluster.SettledAsync([first], 2);
        ShardsOf(first).Shapes.Record!.Versions.Count.ShouldBe(2);
        first.Services.GetRequiredService<ShardStore>().Get<Builds.Status>(key).ShouldBe(Builds.Status.Paid);
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task FirstRecord_OfANamespaceWithValues_WarnsOfOtherClassesAndKeepsFormerInstances(string engine)
    {
        await using var cluster = await StartAsync(StoreOf(engine));
        var plain = await cluster.ServeAsync("a", []);
        foreach (var name in new[] { "", "Order", "Wallet", "~divvy/Cart/event/1" })
            await new RawValues(ShardsOf(plain)).WriteAsync(new("ann", name), EntryCodec.DecodeCopy("1"u8, 0), default);
        cluster.ConfigureStore += store => store.Loading = ValueLoading.OnDemand;

        var first = await cluster.StartAsync("b", Builds.First);

        (await cluster.Log.WaitForAsync("does not host: Cart.")).ShouldContain("[EntityName(\"Cart\")]");
        await cluster.Log.WaitForAsync("no hosted class has: Wallet.");
        ShardsOf(first).Shapes.Record!.Versions.Count.ShouldBe(1);
        await ShardsOf(plain).Shapes.RefreshAsync(default);
        ShardsOf(plain).ShapeRejection.ShouldBeNull();
        await (await cluster.StartAsync("c", [])).HealthSaysAsync("does not fit");
    }

    private static async Task<HealthStatus> HealthOfAsync(WebApplication app) =>
        (await app.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status;

    private Action<ShardStoreOptions> StoreOf(string engine)
    {
        var custom = new InMemoryEngine { PageSize = 1 };
        var schema = Owners.NewSchema();
        return store =>
        {
            store.Engine = engine == "custom" ? _ => custom : null;
            store.ConnectionString = engine == "postgres" ? postgres.Connection : null;
            store.Schema = schema;
        };
    }
}
