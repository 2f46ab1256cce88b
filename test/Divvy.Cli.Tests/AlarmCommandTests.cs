using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Divvy.TestKit.Etcd;

namespace Divvy.Cli.Tests;

[Trait("Category", "Slow")]
public sealed class AlarmCommandTests
{
    [EtcdFact]
    public async Task Disarm_EtcdIsFull_ClearsItsAlarm()
    {
        await using var etcd = await EtcdProcess.StartNewAsync(new() { Arguments = ["--quota-backend-bytes=1000000"] });
        await using var store = StoreFixture.Connect(etcd.Endpoint, Eventually.Patience);
        await Should.ThrowAsync<Exception>(store.PutAsync("k", new byte[1_200_000]));
        (await RunAsync("list")).ShouldContain("NOSPACE");

        (await RunAsync("disarm")).ShouldContain("NOSPACE");

        (await RunAsync("list")).ShouldContain("No member has raised an alarm.");

        async Task<string> RunAsync(string verb)
        {
            var console = new CapturedConsole();
            await console.RunAsync("store", "alarms", verb, "--endpoints", etcd.Endpoint);
            return console.Output + console.Error;
        }
    }
}
