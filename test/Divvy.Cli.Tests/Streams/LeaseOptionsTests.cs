namespace Divvy.Cli.Tests.Streams;

public sealed class LeaseOptionsTests
{
    /// <summary>The worker's name is invalid, so the command ends before it connects.</summary>
    [Theory]
    [InlineData("--server 127.0.0.1:1", "--server is ignored: it needs --lease-store divvy")]
    [InlineData("--lease-store divvy --dynamodb http://127.0.0.1:1", "--dynamodb is ignored: it needs --lease-store dynamodb")]
    public async Task Consume_FlagOfTheOtherLeaseStore_Warns(string flags, string warning)
    {
        var console = new CapturedConsole();

        await console.RunAsync(["stream", "consume", "--endpoint", "http://127.0.0.1:1", "--worker", " ", .. flags.Split(' ')]);

        console.Error.ShouldContain(warning);
    }
}
