using Divvy.Commands.Logging;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.TestKit.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Cli.Tests;

/// <summary>Command lines as people type them.</summary>
public sealed class MannersTests
{
    private readonly CapturedConsole console = new();

    [Theory]
    [InlineData("up --shards 1_000", 1000)]
    [InlineData("up --shards 1,000", 1000)]
    [InlineData("load --rps 1k", 1000)]
    [InlineData("load --rps 1.5K", 1500)]
    [InlineData("load --keys 1e6", 1_000_000)]
    [InlineData("server --quota-bytes 8GiB", 8L << 30)]
    [InlineData("client --capacity .5", 0.5)]
    [InlineData("client --log-level INFO", LogLevel.Information)]
    [InlineData("node --log-level Warn", LogLevel.Warning)]
    public void Value_AsPeopleWriteIt_IsTaken<T>(string line, T expected)
    {
        var parsed = CommandLine.Build(CommandConsole.System()).Parse(line);

        parsed.Errors.ShouldBeEmpty();
        parsed.GetValue<T>(line.Split(' ')[1]).ShouldBe(expected);
    }

    [Theory]
    [InlineData("ns create a --shards 1.000", "whole number")]
    [InlineData("client --capacity 1,5", "must be a number")]
    [InlineData("events --limit 9T", "too large")]
    [InlineData("load --rps 1M", "--rps 1M is out of range")]
    [InlineData("client --log-level 17", "is not a log level")]
    [InlineData("darin a", "Did you mean 'divvy drain'?")]
    [InlineData("Instances", "Did you mean 'divvy instances'?")]
    [InlineData("ns craete a", "Did you mean 'divvy ns create'?")]
    [InlineData("defrag", "Did you mean 'divvy store defrag'?")]
    [InlineData("load --duratoin=1s", "Did you mean '--duration'?")]
    [InlineData("drain --namespce a b", "Did you mean '--namespace'?")]
    public async Task Mistake_IsExplained(string line, string expected)
    {
        (await console.RunAsync(line.Split(' '))).ShouldBe(ExitCode.Usage);

        console.Error.ShouldContain(expected);
    }

    [Theory]
    [InlineData("ns", "[]", "divvy ns create NAME")]
    [InlineData("instances -n game", "[]", "No instance of game is running")]
    [InlineData("shards --instance a", "[]", "a has no shard")]
    [InlineData("events", """{"events":[]}""", "has had an owner yet")]
    public async Task Noun_Alone_ListsAndSaysWhyThereIsNothing(string line, string answer, string expected)
    {
        await using var server = await FakeServer.StartAsync(200, answer);

        (await console.With("DIVVY_SERVER", $"{server.Address}").RunAsync(line.Split(' '))).ShouldBe(ExitCode.Ok, console.Error);

        console.Error.ShouldContain(expected);
        console.Output.Trim().ShouldNotContain("\n");
    }

    [Fact]
    public void NumberText_AnyText_IsReadOrRefused()
    {
        var dice = new Random(20);
        for (var round = 0; round < 20_000; round++)
        {
            NumberText.ReadWhole(dice.GetString("0199_,. -eEkTiB", dice.Next(9)));
            var number = dice.NextInt64(long.MinValue, long.MaxValue) >> dice.Next(64);
            NumberText.ReadWhole($"{number:N0}".Replace(',', "_,' "[round % 4])).ShouldBe(number);
        }
    }

    [Fact]
    public void UsersText_InTablesAndLogs_StaysOnItsLine()
    {
        const string Typed = "<b>\e[2J\n\u202e";
        var (table, log) = (new StringWriter(), new StringWriter());

        new TextTable("KEY").Add(Typed).WriteTo(table);
        new LogLineFormatter(TimeProvider.System).Write(new LogEntry<string>(LogLevel.Error, "", 0, Typed, null, (text, _) => text), null, log);

        var note = new StringWriter();
        new AnyCall(CommandConsole.System() with { Output = note }).Note(Typed);

        new[] { $"{table}", $"{log}", $"{note}" }.ShouldAllBe(text => text.Contains(@"<b>\u001b[2J\u000a\u202e"));
    }

    private sealed record AnyCall(CommandConsole Console) : CommandCall(Console, null!, OutputFormat.Table);
}
