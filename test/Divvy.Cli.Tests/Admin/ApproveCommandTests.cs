using Divvy.Access.Audit;
using Divvy.Cli.Tests.Values;
using Divvy.Client.Hosting;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Cli.Tests.Admin;

public sealed class ApproveCommandTests
{
    [Fact]
    public async Task Withdraw_WhileOneOfTwoMovesRuns_StopsTheOtherAndIsAudited()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 4 --max-moves 1", "a");
        await LocalCluster.SettledAsync([.. cluster.Instances], 4);
        (await cluster.RunAsync("approve --withdraw", ExitCode.Conflict)).ShouldContain("need no approval");
        await cluster.RunAsync("approve --require on");
        var loading = new TaskCompletionSource();
        var builder = TestInstance.CreateBuilder<Waiting>("default", "b", cluster.Address, options => options.Credentials.Token = "host");
        builder.Services.AddSingleton(loading);
        var b = await cluster.RunAsync(builder);
        await ShowsAsync("Waiting: 2.");
        await cluster.RunAsync("approve --yes");
        await ShowsAsync("as the move limit allows: 1.");

        await cluster.RunAsync("approve --withdraw --yes", ExitCode.Usage);
        await cluster.RunAsync("approve --withdraw --token view", ExitCode.Denied);
        (await cluster.RunAsync("approve --withdraw --token operate")).ShouldStartWith("No move is approved any more.");

        loading.SetResult();
        await Eventually.Until(() => b.CountOwned() == 1, "the move in progress");
        await ShowsAsync("Waiting: 1.");
        var audit = await cluster.RunAsync("audit");
        audit.ShouldMatch("operate .* approve +done +none: approved moves are withdrawn");
        audit.ShouldMatch(@"admin .* approve +done +\d>b \d>b");
        audit.ShouldNotContain("{");

        Task ShowsAsync(string text) => Eventually.HoldsAsync(async () => (await cluster.RunAsync("approve")).ShouldContain(text));
    }

    [Theory]
    [InlineData("move", """s-1 {"to":"b"}""", "s-1 to=b")]
    [InlineData("split", "s-1 {}", "s-1")]
    [InlineData("drain", "a", "a")]
    [InlineData("ns change", """{ "standbys": 1, "approval": true, "mode": null }""", "standbys=1 approval=true")]
    [InlineData("shards add", """{"shards":[{"id":"x","parents":["p","q"]},{"id":"y","parents":[]}]}""", "shards=(id=x parents=p,q),(id=y parents=none)")]
    [InlineData("cooling", """{"key":"\u00e9 cool=true","cool":false}""", """key="\u00e9 cool=true" cool=false""")]
    [InlineData("cooling", """{"key":"\u00e9"}""", "key=é")]
    [InlineData("approve", """{"moves":[{"shard":"s-1","to":"b"},{"shard":"s-2","t...""", "s-1>b ...")]
    [InlineData("approve", """{"moves":[{"shard":"s-1","reas...""", "...")]
    [InlineData("approve", """{"moves":[1,{"shard":"s-1"}]}""", "1 (shard=s-1)")]
    [InlineData("ns change", """{"standbys":1,"strategy":"bal...""", "standbys=1 ...")]
    public void AuditText_OfABody_IsPairs(string verb, string detail, string expected) => TextOf(verb, detail).ShouldBe(expected);

    [Theory]
    [InlineData("""key={"a":1}""")]
    [InlineData("""key=a {"a":1}""")]
    [InlineData("""{"a":1} cool=true""")]
    [InlineData("""s-1 {"to":""")]
    [InlineData("""{"to":"\ud800"}""")]
    [InlineData("{]...")]
    [InlineData(null)]
    public void AuditText_OfAnythingElse_IsUnchanged(string? detail) => TextOf("move", detail!).ShouldBe(detail ?? "");

    private static string TextOf(string verb, string detail) => AuditText.Of(new AuditEntry(default, "", "", "", null, verb, detail, ""));

    private sealed class Waiting(TaskCompletionSource loading) : IShardHandler
    {
        public ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken) =>
            new(loading.Task.WaitAsync(cancellationToken));
    }
}
