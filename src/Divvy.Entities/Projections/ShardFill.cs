using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Microsoft.Extensions.Logging;

namespace Divvy.Entities;

/// <summary>Reports one shard to a projection's <see cref="FillRecord"/>, and copies the entities that the record
/// lacks, page by page. Thread-safe.</summary>
internal sealed partial class ShardFill(EntityContext context, MarkedShard marks, Projector projector)
{
    /// <summary>So long it takes until a rebuild is noticed.</summary>
    private const long ReportEveryMs = 10_000;

    private const long RetryMs = 1000;

    private readonly Lock gate = new();
    private readonly LogThrottle failureLog = new();
    private readonly PageCopier copier = new(context, marks, projector);
    private long dueMs;
    private long started;
    private int failures;
    private bool isRunning;

    /// <summary>It waits for the projector, which may wait for its target.</summary>
    private volatile bool isWaiting;

    /// <summary>How many reports it has started; null: it has work that it can do now.</summary>
    public long? StartedIfIdle
    {
        get
        {
            StartIfDue();
            lock (gate)
                return isRunning && !(isWaiting && projector.IsStalled) && Shard.IsOpen ? null : started;
        }
    }

    private OpenShard Shard => marks.Shard;

    public void StartIfDue()
    {
        lock (gate)
        {
            var waitMs = dueMs - context.NowMs;
            // A longer wait than the interval means that the clock was set back.
            if (isRunning || !Shard.IsOpen || waitMs is > 0 and <= ReportEveryMs)
                return;
            isRunning = true;
            started++;
        }

        ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.RunAsync(), this, preferLocal: false);
    }

    private async Task RunAsync()
    {
        var isFilled = false;
        try
        {
            isFilled = await FillAsync().ConfigureAwait(false);
        }
        catch (ShardStoreException)
        {
            // The store reports its own failures.
        }
        catch (Exception failure)
        {
            LogDelayed(context.Log, failure, projector.Projection.Name, Shard.Shard.ToString(), failure.SafeMessage());
        }

        lock (gate)
        {
            isRunning = false;
            failures = isFilled ? 0 : failures + 1;
            var waitMs = isFilled ? ReportEveryMs : ExponentialBackoff.Delay(failures, RetryMs, ReportEveryMs);
            dueMs = context.NowMs + waitMs;
        }
    }

    /// <summary>False: something has failed.</summary>
    private async Task<bool> FillAsync()
    {
        var range = Shard.Shard.Range;
        var generation = Shard.Shard.Generation.Value;
        var report = new FillReport
        {
            Shard = new() { First = range.Start, Last = range.Last, Generation = generation, Writer = marks.Writer },
            Cluster = context.Cluster() ?? "",
        };
        report.Shard.Numbering = EnumNumbering.Of(context, projector.Projection);
        await projector.CheckTargetAsync(Shard.Era).ConfigureAwait(false);
        long? claimedBuild = null;
        while (await ReportAsync(report).ConfigureAwait(false) is { } record)
        {
            var beginsFill = record.Ranges.Count > 0 && claimedBuild != record.Build;
            if (beginsFill || !marks.HasFloor || projector.Guard.Rejection is not null)
            {
                if (!await projector.Fills.RunAsync(copier.ClaimAsync).ConfigureAwait(false))
                    return false;
                claimedBuild = record.Build;
                // The claim may have begun a rebuild.
                continue;
            }

            if (record.Ranges is not [var unfilled])
                return true;
            if (await CopyPageAsync(unfilled).ConfigureAwait(false) is not { } copied)
                return false;
            report = new(report) { Build = record.Build, Filled = copied };
        }

        return false;
    }

    private async Task<FillRecord?> ReportAsync(FillReport report)
    {
        report.NeedsClaim = projector.Guard.NeedsClaim;
        var request = new EntityRequest { Fill = new() { Projection = projector.Projection.Name, Report = report } };
        var reply = await context.Transport.SendAsync(FillRecord.Key, request, default).ConfigureAwait(false);
        if (!reply.IsDone && Shard.IsOpen && failureLog.IsDue(context.NowMs))
            LogDelayed(context.Log, null, projector.Projection.Name, Shard.Shard.ToString(), reply.Cause);
        if (reply.Fill is { NeedsClaim: false })
            projector.Guard.NoteUnclaimedUse();
        return reply.Fill;
    }

    /// <summary>Returns the part of the range that it has copied; null: the target has failed.</summary>
    private async Task<FillRange?> CopyPageAsync(FillRange unfilled)
    {
        if (await projector.Fills.RunAsync(() => copier.CopyAsync(unfilled)).ConfigureAwait(false) is not { } page)
            return null;
        isWaiting = true;
        try
        {
            await projector.SendAsync(marks, page.Marked, skipsFailures: true, default).ConfigureAwait(false);
        }
        finally
        {
            isWaiting = false;
        }

        return page.Range;
    }

    [LoggerMessage(
        Level = LogLevel.Warning, Message = "Filling the projection {Projection} from {Shard} is delayed. {Cause}")]
    private static partial void LogDelayed(
        ILogger logger, Exception? failure, string projection, string shard, string cause);
}
