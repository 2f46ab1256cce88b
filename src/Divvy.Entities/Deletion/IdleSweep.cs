using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Microsoft.Extensions.Logging;

namespace Divvy.Entities;

/// <summary>Finds the entities of one shard that have been idle for too long, and deletes them at a pace that leaves
/// the processors and the store to calls (E20 in docs/design/entities.md). It also starts the idle time of entities
/// that were stored without one. Thread-safe.</summary>
internal sealed partial class IdleSweep(EntityContext context, OpenShard shard, TurnRunner turns)
{
    private const long EveryMs = 10_000;

    /// <summary>While this instance owns the shard, only an import adds entities without a mark.</summary>
    private const long MarkEveryMs = 24 * 60 * 60 * 1000;

    /// <summary>Their deletions fit into one or two batches.</summary>
    private const int EntitiesAtOnce = 32;

    /// <summary>An entity with more due timers is left to the scheduler, and to a later check.</summary>
    private const int MaxTimersToFire = 8;

    /// <summary>The instance rests this many times as long as it has worked.</summary>
    private const int RestFactor = 7;

    /// <summary>After <see cref="Pacer.CountsFor"/>, another shard would begin anyway.</summary>
    private static readonly TimeSpan longestRest = TimeSpan.FromMilliseconds(80);

    private readonly Lock gate = new();
    private readonly string[] expiringTypes =
        [.. context.Types.Where(one => one.Value.Type.Traits.IdleMs > 0).Select(one => one.Key)];

    private long sweptMs = long.MinValue / 2;
    private long markedMs = long.MinValue / 2;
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
            if (expiringTypes is [] || isRunning || Math.Abs(context.NowMs - sweptMs) < EveryMs || !MayRun)
                return;
            isRunning = true;
            sweptMs = context.NowMs;
            started++;
        }

        ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.SweepAsync(), this, preferLocal: false);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Deleting the idle entities of {Shard} failed; retrying.")]
    private static partial void LogSweepFailed(ILogger logger, Exception failure, string shard);

    private async Task SweepAsync()
    {
        try
        {
            await ExpireDueAsync().ConfigureAwait(false);
            if (Math.Abs(context.NowMs - markedMs) >= MarkEveryMs && await TryMarkAsync().ConfigureAwait(false))
                markedMs = context.NowMs;
        }
        catch (ShardStoreException)
        {
            // The store reports its own failures.
        }
        catch (Exception failure)
        {
            LogSweepFailed(context.Log, failure, shard.Shard.ToString());
        }

        lock (gate)
            isRunning = false;
    }

    private async Task ExpireDueAsync()
    {
        await foreach (var page in shard.FindDueAsync(context.NowMs, DuePurpose.IdleCheck).ConfigureAwait(false))
        {
            foreach (var marks in page.Select(one => one.Key).Chunk(EntitiesAtOnce).TakeWhile(_ => MayRun))
                await PaceAsync(() => CheckAllAsync(marks)).ConfigureAwait(false);
            if (!MayRun)
                break;
        }
    }

    /// <summary>False: some entities may still lack their marks.</summary>
    private async Task<bool> TryMarkAsync()
    {
        var unmarked = new UnmarkedEntities(shard, PaceAsync);
        var isComplete = true;
        foreach (var type in expiringTypes)
        {
            await foreach (var marks in unmarked.FindAsync(type).Chunk(EntitiesAtOnce).ConfigureAwait(false))
            {
                if (!MayRun)
                    return false;
                isComplete &= await PaceAsync(() => CheckAllAsync(marks)).ConfigureAwait(false);
            }
        }

        return isComplete;
    }

    /// <summary>Runs work when no other shard of the instance does, and then rests.</summary>
    private Task<T> PaceAsync<T>(Func<Task<T>> work) => context.Expiries.RunAsync(async () =>
    {
        var start = shard.Time.GetTimestamp();
        var result = await work().ConfigureAwait(false);
        var rest = RestFactor * shard.Time.GetElapsedTime(start);
        await Task.Delay(rest < longestRest ? rest : longestRest, context.Transport.Time).ConfigureAwait(false);
        return result;
    });

    /// <summary>False: an entity was too busy.</summary>
    private async Task<bool> CheckAllAsync(StateKey[] marks)
    {
        var hold = shard.Loader?.Take(marks, isUse: false);
        try
        {
            await (hold?.Loaded ?? Task.CompletedTask).ConfigureAwait(false);
            var results = await Task.WhenAll(marks.Select(CheckAsync)).ConfigureAwait(false);
            return !results.Contains(false);
        }
        finally
        {
            if (hold is { } held)
                shard.Loader!.Release(held);
        }
    }

    /// <summary>Returns the due timers that have kept the entity.</summary>
    private async Task<List<string>> TryExpireAsync(string type, string key)
    {
        var source = new ExpirySource();
        await turns.RunAsync(turns.NewTurn(type, key, source, default), default).ConfigureAwait(false);
        return source.DueTimers;
    }

    /// <summary>An entity that is busy must not keep the others from expiring.</summary>
    private async Task<bool> CheckAsync(StateKey mark)
    {
        if (ValueNames.Parse(mark.Name) is not (var type, ValueKind.Idle, _))
            return true;
        try
        {
            // After an outage, or a step of a test's clock, it must not matter whether the scheduler comes first.
            var timers = await TryExpireAsync(type, mark.Key).ConfigureAwait(false);
            if (timers.Count is 0 or > MaxTimersToFire)
                return true;
            var firings = timers.Select(timer => new EntityRequest { Type = type, Fire = timer, Era = shard.Era });
            foreach (var request in firings.TakeWhile(_ => MayRun))
                await context.Transport.SendAsync(mark.Key, request, default).ConfigureAwait(false);
            await TryExpireAsync(type, mark.Key).ConfigureAwait(false);
            return true;
        }
        catch (ShardStoreException failure) when (failure.Failure == ShardStoreFailure.Overloaded)
        {
            // The next sweep finds it again.
            return false;
        }
    }
}
