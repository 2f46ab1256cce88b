using Divvy.Entities;
using Divvy.Programs.Language;

namespace Divvy.Programs.Application;

/// <summary>Executes the instructions that only clients and the handlers of requests have.</summary>
internal sealed class ClientInstructions(ProgramHost host, Execution execution)
{
    public const string Gap = "gap";

    public const string TimedOut = "timeout";

    public async Task<string?> ExecuteAsync(string path, Instruction one)
    {
        if (one.Op == Op.NewId)
            return $"{host.Client.NewId()} {host.Client.RequestId}";
        var target = new Target(host.Client, one.Name);
        await (one.Op switch
        {
            Op.Watch => WatchAsync(path, one, target),
            Op.Await => AwaitAsync(path, one, target),
            Op.Sync => target.SyncAsync(),
            Op.Batch => target.DeliverAsync(new(path, 0, Instruction.TextOf(one.Body))),
            Op.Erase => target.EraseAsync(),
            Op.Rebuild => Task.WhenAll(RebuildAsync(nameof(Lasting)), RebuildAsync(nameof(Expiring))),
            Op.Rewind => host.Client.GetPartition(nameof(Lasting), LogSource.Partition).RewindAsync(0),
            _ => throw new NotSupportedException($"A client cannot execute '{one}'."),
        });
        return null;
    }

    private async Task RebuildAsync(string projection)
    {
        await host.Client.RebuildProjectionAsync(projection);
        await host.Client.GetProjectionStatusAsync(projection);
    }

    /// <summary>Reports the first read, and then the outcome as another read, or else how the wait has ended.</summary>
    private async Task AwaitAsync(string path, Instruction one, Target target)
    {
        var first = (await target.ReadAsync(padding: 0)).View;
        execution.Observe(new(path, Op.Read, one.Name, $"{first.Head}") { View = first });
        try
        {
            execution.Observe(await target.WaitAsync(first.Head, one.Duration) is { View: var later }
                ? new(path, Op.Read, one.Name, $"{later.Head}") { View = later }
                : new(path, one.Op, one.Name, TimedOut));
        }
        catch (EntityException failure)
        {
            execution.Observe(new(path, one.Op, one.Name, $"{failure.Failure}"));
        }
    }

    /// <summary>Reports each event as its sequence number and its value, and each gap with where it ends.</summary>
    private async Task WatchAsync(string path, Instruction one, Target target)
    {
        using var end = new CancellationTokenSource(one.Duration, host.Time);
        for (var after = 0L; !end.IsCancellationRequested;)
        {
            try
            {
                await foreach (var next in target.ReadEventsAsync(after, end.Token))
                    execution.Observe(new(path, one.Op, one.Name, $"{next.Sequence} {next.Value}"));
            }
            catch (EventGapException gap)
            {
                after = gap.ResumeAfter;
                execution.Observe(new(path, one.Op, one.Name, $"{after} {Gap}"));
            }
            catch (OperationCanceledException) when (end.IsCancellationRequested)
            {
                return;
            }
        }
    }
}
