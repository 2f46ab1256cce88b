using System.Text.Json.Nodes;
using Divvy.Commands.Output;
using Divvy.TestKit;
using Divvy.TestKit.Kinesis;

namespace Divvy.Cli.Tests.Streams;

[Collection(EmulatorCollection.Name)]
[Trait("Category", "Slow")]
public sealed class CapCommandTests(EmulatorFixture emulator)
{
    private readonly CapturedConsole console = new();
    private readonly string name = EmulatorFixture.NewName("cap");

    [Theory]
    [InlineData("--even-share needs a maximum: add --max-leases N", "consume --even-share")]
    [InlineData("--strict-cap needs a maximum: add --max-leases N", "consume --strict-cap")]
    [InlineData("--even-share needs a maximum: add --max-leases N", "analyze --even-share")]
    [InlineData("--max-leases 0 is out of range", "analyze --max-leases 0")]
    public async Task Flags_WithoutAValidMaximum_AreRejected(string message, string arguments)
    {
        (await console.RunAsync(["stream", .. arguments.Split(' ')])).ShouldBe(ExitCode.Usage);
        console.Error.ShouldContain(message);
    }

    [EmulatorFact]
    public async Task Analyze_OneWorkerHoldsMoreThanTheCap_NamesItAndFails()
    {
        await console.RunAsync("stream", "create", "--shards", "3", "--stream", name, "--endpoint", $"{emulator.Kinesis}");
        using var stop = new CancellationTokenSource();
        var consuming = CommandLine.RunAsync(
            Arguments("consume", "--worker", "a", "--max-leases", "2"),
            new CommandConsole(TextWriter.Null, TextWriter.Null, IsInteractive: false, _ => null),
            stop.Token);
        await Eventually.Until(async () => await AssignedAsync() == 3, "the worker exceeds its cap to read all shards");

        var above = await console.RunAsync(Arguments("analyze", "--max-leases", "2"));
        var within = await console.RunAsync(Arguments("analyze", "--max-leases", "10", "--even-share"));
        await stop.CancelAsync();
        await consuming;

        above.ShouldBe(ExitCode.Failed);
        console.Output.ShouldContain("Workers needed for all shards: 2");
        console.Output.ShouldContain("WARNING: above the cap: a");
        within.ShouldBe(ExitCode.Ok);
        console.Output.ShouldContain("Max leases per worker: min(10, ceil(3 / 1)) = 3");
    }

    private async Task<int> AssignedAsync()
    {
        var captured = new CapturedConsole();
        var code = await captured.RunAsync(Arguments("analyze", "-o", "json"));
        return code == ExitCode.Ok ? (int)JsonNode.Parse(captured.Output)!["assigned"]! : 0;
    }

    private string[] Arguments(params string[] command) =>
    [
        "stream", .. command, "--stream", name, "--application", name,
        "--endpoint", $"{emulator.Kinesis}", "--dynamodb", $"{emulator.DynamoDb}",
    ];
}
