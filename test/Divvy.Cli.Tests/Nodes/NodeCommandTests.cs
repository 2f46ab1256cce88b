using Divvy.Commands.Output;
using Divvy.TestKit;

namespace Divvy.Cli.Tests.Nodes;

public sealed class NodeCommandTests
{
    private static readonly TimeSpan patience = TimeSpan.FromMinutes(2);

    [Theory]
    [InlineData("NODE_ADDRESS", "nowhere", "NODE_ADDRESS")]
    [InlineData("RAFT_ADDRESS", "a:b", "RAFT_ADDRESS")]
    [InlineData("RAFT_ID", "a b", "RAFT_ID")]
    [InlineData("PEER_ADDRESSES", "file:peers", "--bootstrap-expect")]
    [InlineData("JOIN_ADDRESS", "a:b", "exclude each other", "--peer-addresses", "a:b")]
    public async Task Node_BadSetting_IsAUsageErrorThatNamesIt(string variable, string value, string expected, params string[] flags)
    {
        var console = new CapturedConsole().With(variable, value);

        (await console.RunAsync(["node", .. flags])).ShouldBe(ExitCode.Usage, console.Error);
        console.Error.ShouldContain(expected);
    }

    [Fact, Trait("Category", "Slow")]
    public async Task Node_JoinsByTheEnvironment_SendsAMessageOnToItsOwner()
    {
        using var folder = new TempDirectory();
        using var http = new HttpClient { Timeout = patience };
        var (first, second) = ($"localhost:{FreePort.Probe()}", $"localhost:{FreePort.Probe()}");
        await using var founder = Start("node-a", first, "");
        await founder.WaitForLineAsync(line => line.Contains("1 assignments"), "the shard is assigned", patience);
        await using var joiner = Start("node-b", second, first);
        await joiner.WaitForLineAsync(line => line.Contains("Node is ready"), "it has joined", patience);

        using var answer = await http.PostAsync($"http://{second}/messages/ann", new StringContent("hello"));

        (await answer.Content.ReadAsStringAsync()).ShouldContain("\"count\":1,\"last\":\"hello\",\"node\":\"node-a\"");
        // Existing data has this spelling of the key.
        (await http.GetStringAsync($"http://{second}/messages/a%2Fb")).ShouldContain("\"key\":\"a%2Fb\"");
        joiner.Terminate();
        (await joiner.WaitForExitAsync(patience)).ShouldBe(0, joiner.Tail());

        ChildProcess Start(string name, string address, string join) => ChildProcess.Start(
            Path.Combine(AppContext.BaseDirectory, "divvy"),
            ["node", "--shards", "1", "--session-ttl", "1m"],
            environment: new Dictionary<string, string?>
            {
                ["NODE_ADDRESS"] = address,
                ["RAFT_ADDRESS"] = $"localhost:{FreePort.Probe()}",
                ["RAFT_ID"] = name,
                ["RAFT_DIR"] = folder.File(name),
                ["JOIN_ADDRESS"] = join,
            });
    }
}
