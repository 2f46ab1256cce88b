using System.Collections.Concurrent;

namespace Divvy.Entities.Tests.Fixtures;

/// <summary>What a <see cref="Probe"/> does in the middle of a method, by the name of the step.</summary>
public sealed class Script
{
    private readonly ConcurrentQueue<string> runs = [];

    public ConcurrentDictionary<string, Func<CancellationToken, Task>> Steps { get; } = [];

    /// <summary>What a method has left behind to run later.</summary>
    public Action? Leaked { get; set; }

    public int RunsOf(string step) => runs.Count(one => one == step);

    /// <summary>The step waits until the result is set, whatever its token says.</summary>
    public TaskCompletionSource Hold(string step)
    {
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Steps[step] = _ => held.Task;
        return held;
    }

    public void Fail(string step) => Steps[step] = _ => throw new FormatException($"{step} fails.");

    public Task RunAsync(string step, CancellationToken cancellationToken)
    {
        runs.Enqueue(step);
        return Steps.GetValueOrDefault(step)?.Invoke(cancellationToken) ?? Task.CompletedTask;
    }
}
