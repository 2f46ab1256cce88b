using Divvy.Client.Storage;
using Divvy.Entities.Turns;
using Divvy.Records;
using Microsoft.Extensions.Logging;

namespace Divvy.Entities.Scheduling;

/// <summary>Finds the entities of one shard that have been idle for too long, and deletes them at a pace that leaves
/// the processors and the store to calls (E20 in docs/design/entities.md). Thread-safe.</summary>
internal sealed partial class IdleSweep(EntityContext context, OpenShard shard, TurnRunner turns)
{
    private const long EveryMs = 10_000;

    /// <summary>Their deletions fit into one or two batches.</summary>
    private const int EntitiesAtOnce = 32;

    /// <summary>The instance rests this many times as long as it has worked.</summary>
    private const int RestFactor = 7;

    /// <summary>After <see cref="Pacer.CountsFor"/>, another shard would begin anyway.</summary>
    private static readonly TimeSpan longestRest = TimeSpan.FromMilliseconds(80);

    private readonly Lock gate = new();
    private readonly bool isNeeded = context.Types.Values.Any(hosted => hosted.Type.Traits.IdleMs > 0);
    private long sweptMs = long.MinValue / 2;
    private long started;
    private bool isRunning;

    /// <summary>How many sweeps it has started; null: one is running.</summary>
    public long? StartedIfIdle
    {
        get
        {
            StartIfDue();
            lock (gate)
                return isRunning && shard.IsOpen ? null : started;
        }
    }

    private bool MayRun => shard.IsOpen && !shard.IsPaused && !context.Options.IsPaused;

    public void StartIfDue()
    {
        lock (gate)
        {
            if (!isNeeded || isRunning || Math.Abs(context.NowMs - sweptMs) < EveryMs || !MayRun)
                return;
            isRunning = true;
            sweptMs = context.NowMs;
            started++;
        }

        ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.SweepAsync(), this, preferLocal: false);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Deleting the idle entities of {Shard} failed; retrying.")]
    private static partial void LogFailed(ILogger logger, Exception failure, string shard);

    private async Task SweepAsync()
    {
        try
        {
            await foreach (var page in shard.FindDueAsync(context.NowMs, Bookkeeping.IdleBaseMs).ConfigureAwait(false))
            {
                foreach (var marks in page.Select(one => one.Key).Chunk(EntitiesAtOnce).TakeWhile(_ => MayRun))
                    await context.Expiries.RunAsync(() => ExpireAndRestAsync(marks)).ConfigureAwait(false);
                if (!MayRun)
                    break;
            }
        }
        catch (ShardStoreException)
        {
            // The store reports its own failures.
        }
        catch (Exception failure)
        {
            LogFailed(context.Log, failure, shard.Shard.ToString());
        }

        lock (gate)
            isRunning = false;
    }

    private async Task<bool> ExpireAndRestAsync(StateKey[] marks)
    {
        var start = shard.Time.GetTimestamp();
        var hold = shard.Loader?.Take(marks, isUse: false);
        try
        {
            await (hold?.Loaded ?? Task.CompletedTask).ConfigureAwait(false);
            await Task.WhenAll(marks.Select(ExpireAsync)).ConfigureAwait(false);
        }
        finally
        {
            if (hold is { } held)
                shard.Loader!.Release(held);
        }

        var rest = RestFactor * shard.Time.GetElapsedTime(start);
        await Task.Delay(rest < longestRest ? rest : longestRest, context.Transport.Time).ConfigureAwait(false);
        return true;
    }

    /// <summary>An entity that is busy must not keep the others from expiring.</summary>
    private async Task ExpireAsync(StateKey mark)
    {
        if (ValueNames.Parse(mark.Name) is not (var type, ValueNames.Idle, _))
            return;
        try
        {
            await turns.RunAsync(turns.NewTurn(type, mark.Key, new ExpirySource(), default), default)
                .ConfigureAwait(false);
        }
        catch (ShardStoreException failure) when (failure.Failure == ShardStoreFailure.Overloaded)
        {
            // The next sweep finds it again.
        }
    }
}
