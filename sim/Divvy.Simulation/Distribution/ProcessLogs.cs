using Divvy.Simulation.Runs;
using Divvy.Simulation.World;
using Microsoft.Extensions.Logging;

namespace Divvy.Simulation.Distribution;

/// <summary>What a process logs goes into the trace. Some of it must never be logged, whatever goes wrong
/// outside.</summary>
internal sealed class ProcessLogs(SimProcess process, RunReport report) : ILoggerFactory, ILogger
{
    private const LogLevel Least = LogLevel.Information;

    private const string Disproved = "LogDisproved";

    /// <summary>A process that has only lost its session reports that as soon as it reaches a server (E27).</summary>
    private static readonly TimeSpan timeToDisprove = TimeSpan.FromSeconds(2);

    /// <summary>The name of the event that reports a quarantine.</summary>
    public const string Quarantined = "LogQuarantined";

    /// <summary>The names of the events that report faults of the code itself, and plans that break their own rules.</summary>
    public static IReadOnlyList<string> Forbidden { get; } =
    [
        "LoopFailed", "ControllerFailed", "ObserverFailed", "JournalFailed", "PlanRefused", "UnreadableValue", "StoreWentBack",
        "LogWorkFailed", "LogRoundFailed", "LogCommitFailed", "StreamFailed", "ConsumerBroken", "LogDefect", "LogSweepFailed",
    ];

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("the trace is all there is");

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= Least;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (logLevel < Least || !process.IsAlive)
            return;
        if (Forbidden.Contains(eventId.Name))
            report.Violated("no failure of the code", $"{process.Name}: {formatter(state, exception)} {exception}");
        if (eventId.Name is Quarantined && !report.HasDeadlyWork)
            JudgeQuarantine(formatter(state, exception), WorkOf(state));
        if (eventId.Name is Disproved)
            report.Kills.DisprovedAt[WorkOf(state)] = process.World.Now;
        process.World.Trace.Add(
            TraceKind.Decision, process.Name, eventId.Id, () => $"{logLevel}: {formatter(state, exception)}");
    }

    public void Dispose()
    {
    }

    private static string WorkOf(object? state) =>
        $"{((IEnumerable<KeyValuePair<string, object?>>)state!).First(one => one.Key is "Work").Value}";

    private void JudgeQuarantine(string message, string work)
    {
        if (report.Kills.TryExcuse(message))
        {
            report.Count("quarantines of work that two kills have hit");
            return;
        }

        var began = process.World.Now;
        process.World.Schedule(timeToDisprove, () =>
        {
            if (report.Kills.DisprovedAt.GetValueOrDefault(work, TimeSpan.MinValue) >= began)
                report.Count("quarantines that a survivor has ended");
            else
                report.Violated("innocent work", $"{process.Name}: {message}");
        });
    }
}
