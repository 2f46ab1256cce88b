using System.Collections.Concurrent;
using Divvy.TestKit;

namespace Divvy.Streams.Tests.Consuming.Fakes;

/// <summary>What happened, in order; lets a test wait for an event. Thread-safe.</summary>
internal sealed class EventLog
{
    private readonly ConcurrentQueue<string> events = [];

    public IReadOnlyList<string> Events => [.. events];

    public void Add(string what) => events.Enqueue(what);

    /// <summary>Waits until that happened so many times.</summary>
    public Task WaitForAsync(string what, int times = 1) =>
        WaitForAsync(all => all.Count(entry => entry == what) >= times, $"'{what}', {times} times");

    public Task WaitForAsync(Func<IReadOnlyList<string>, bool> condition, string what) =>
        Eventually.Until(() => condition(Events), () => $"{what}. Happened: {string.Join("; ", Events)}");
}
