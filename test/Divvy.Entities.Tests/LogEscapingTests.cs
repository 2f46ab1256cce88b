using Divvy.Client.Calls;
using Divvy.Client.Storage;
using Divvy.Entities.Tests.Fixtures;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Entities.Tests;

public sealed partial class LogEscapingTests
{
    private const string Key = "a\r\nforged\e[2J\u009b\u202e";
    private const string EscapedKey = @"a\u000d\u000aforged\u001b[2J\u009b\u202e";

    private readonly RecordingLogger inner = new();

    [Fact]
    public async Task CallHandler_ThatFailsForAKey_LogsTheKeyAndTheExceptionEscaped()
    {
        await using var world = await World.StartAsync(1, more: services =>
            services.AddShardCallHandler<int, long>((shard, _, _) => throw new FormatException($"{shard.Key} is wrong")));
        var caller = world.Cluster.Instances[0].Services.GetRequiredService<ShardCaller>();

        var failure = await Should.ThrowAsync<ShardCallException>(async () => await caller.CallAsync<int, long>(Key, 1));

        failure.Message.ShouldContain($"key '{EscapedKey}'");
        await world.Log.WaitForAsync($"for key '{EscapedKey}'");
        world.Log.Text.ShouldContain($"System.FormatException: {EscapedKey} is wrong");
        world.Log.Text.ShouldNotContain("\nforged");
    }

    [Fact]
    public async Task Message_ThatFailsForAKey_IsLoggedEscaped()
    {
        await using var world = await World.StartAsync(1, options => options.MaxAttempts = 1, more: services => services.AddEntity<Complainer>());

        await world.ClientFor(Key).Get<Complainer>(Key).StartAsync();

        await world.Log.WaitForAsync("forged");
        world.Log.Text.ShouldContain(EscapedKey);
        world.Log.Text.ShouldNotContain("\nforged");
    }

    /// <summary>ASP.NET Core logs it if the application does not catch it.</summary>
    [Fact]
    public void ShardStoreException_ThatQuotesAKey_HasItEscaped() =>
        new ShardStoreException(ShardStoreFailure.Refused, Key).Message.ShouldBe(EscapedKey);

    [Fact]
    public void Escape_EveryControlAndMarkOfDirection_BecomesPrintable()
    {
        int[] codes =
        [
            .. Enumerable.Range(0, 0x20), .. Enumerable.Range(0x7f, 0x21), .. Enumerable.Range(0x2028, 7), .. Enumerable.Range(0x2066, 4),
            0x061c, 0x200e, 0x200f,
        ];

        foreach (var code in codes)
            LogText.Escape($"<{(char)code}>").ShouldBe($@"<\u{code:x4}>");
        LogText.Escape("Zoë שלום 👩‍💻").ShouldBe("Zoë שלום 👩‍💻");
    }

    [Fact]
    public void Log_WithUsersText_EscapesTheMessageAndItsValues_AndKeepsTheRest()
    {
        Quote(inner.Escaped(), null, Key, new StateKey(Key, "name"), [Key, "b"], 7);

        inner.Message.ShouldBe($"{EscapedKey} {EscapedKey}/name {EscapedKey}, b 7");
        inner.EventId.Id.ShouldBe(12);
        inner.Values["Key"].ShouldBe(EscapedKey);
        inner.Values["Value"].ShouldBe($"{EscapedKey}/name");
        inner.Values["Names"].ShouldBe(new[] { EscapedKey, "b" });
        inner.Values["Count"].ShouldBe(7);
        inner.Values["{OriginalFormat}"].ShouldBe("{Key} {Value} {Names} {Count}");
    }

    [Fact]
    public void Log_WithHarmlessText_PassesTheValuesAndTheExceptionThemselves()
    {
        var failure = new FormatException("harmless");

        Quote(inner.Escaped(), failure, "a", new StateKey("b"), [], 7);

        inner.Exception.ShouldBeSameAs(failure);
        inner.Values["Value"].ShouldBe(new StateKey("b"));
    }

    [Fact]
    public void Log_WithUsersTextInAnInnerException_KeepsTypesAndStackTraces()
    {
        var cause = Record.Exception(void () => throw new FormatException(Key));
        var failure = new IOException("outer", new AggregateException(new TimeoutException("first"), cause));

        Quote(inner.Escaped(), failure, "a", new StateKey("b"), [], 7);

        var text = inner.Exception!.ToString();
        text.ShouldStartWith("System.IO.IOException: outer");
        text.ShouldContain("System.TimeoutException: first");
        text.ShouldContain($"System.FormatException: {EscapedKey}{Environment.NewLine}{cause.StackTrace}");
        text.ShouldNotContain("\nforged");
        inner.Exception.InnerException!.Message.ShouldContain(EscapedKey);
    }

    [Fact]
    public void Log_AtALevelThatIsOff_FormatsAndAllocatesNothing()
    {
        var logger = inner.Escaped();
        LogAtDebug();
        var before = GC.GetAllocatedBytesForCurrentThread();

        LogAtDebug();

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBe(0);

        void LogAtDebug() => logger.Log(LogLevel.Debug, default, 1, null, static (_, _) => throw new InvalidOperationException("formatted"));
    }

    [LoggerMessage(12, LogLevel.Warning, "{Key} {Value} {Names} {Count}")]
    private static partial void Quote(ILogger logger, Exception? failure, string key, StateKey value, string[] names, int count);

    private sealed class RecordingLogger : ILogger
    {
        public string Message { get; private set; } = "";

        public EventId EventId { get; private set; }

        public Exception? Exception { get; private set; }

        public Dictionary<string, object?> Values { get; private set; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            Message = formatter(state, exception);
            EventId = eventId;
            Exception = exception;
            Values = ((IEnumerable<KeyValuePair<string, object?>>)state!).ToDictionary();
        }
    }
}

public sealed class Complainer : Entity
{
    public void Start() => Send<Complainer>(Key).Complain();

    public void Complain() => throw new FormatException($"{Key} is wrong");
}
