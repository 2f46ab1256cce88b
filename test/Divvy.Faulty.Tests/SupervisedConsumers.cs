using Divvy.TestKit;

namespace Divvy.Faulty.Tests;

/// <summary>Two worker processes, which are restarted when they have ended.</summary>
internal sealed class SupervisedConsumers(TempDirectory home, string[] settings) : IAsyncDisposable
{
    private readonly ChildProcess?[] running = new ChildProcess?[2];
    private readonly List<ChildProcess> all = [];

    public int Crashes => all.Count(process => process.HasExited);

    public IEnumerable<string> Lines => all.SelectMany(process => process.Lines);

    public IEnumerable<string> Stops => Lines.Where(line => line.StartsWith("ShardStopped", StringComparison.Ordinal));

    public int Processed => Lines.Where(IsRecord).Distinct().Count();

    public async Task RunUntilAsync(Func<bool> condition, string what)
    {
        using var late = new CancellationTokenSource(Programs.Patience);
        while (!condition())
        {
            for (var index = 0; index < running.Length; index++)
            {
                if (running[index] is not { HasExited: false })
                    running[index] = Start($"w{index}");
            }

            late.IsCancellationRequested.ShouldBeFalse($"No {what} after {Crashes} crashes and {Processed} records:\n{all[^1].Tail()}");
            await Task.Delay(50);
        }
    }

    /// <summary>Kills a worker that has processed records.</summary>
    public async Task KillAsync(Random random) =>
        await (running.Where(process => process!.Lines.Any(IsRecord)).MinBy(_ => random.Next()) ?? running[0]!).KillAsync();

    public async ValueTask DisposeAsync()
    {
        foreach (var process in all)
            await process.DisposeAsync();
    }

    private static bool IsRecord(string line) => line.StartsWith("processed ", StringComparison.Ordinal);

    private ChildProcess Start(string worker)
    {
        var arguments = settings.Append($"WorkerId={worker}").Select(setting => $"--Divvy:Consumer:{setting}");
        all.Add(Programs.StartFaulty(home, ["consume", .. arguments]));
        return all[^1];
    }
}
