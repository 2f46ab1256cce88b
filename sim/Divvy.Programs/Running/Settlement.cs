using Divvy.Programs.Language;
using Divvy.Programs.Model;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Running;

/// <summary>Waits until a healed cluster has finished its work, and reads what the model needs of its final values.</summary>
internal sealed class Settlement(ICluster cluster, Outside outside, History history, Administrator administrator)
{
    private const int ConcurrentReads = 50;

    private static readonly TimeSpan quietTime = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan checkEvery = TimeSpan.FromSeconds(10);

    /// <summary>How long unfinished work may go without any run.</summary>
    private static readonly TimeSpan patience = TimeSpan.FromSeconds(90);

    private int readings;

    /// <exception cref="StuckException">Some work does not end.</exception>
    public async Task WaitForWorkAsync()
    {
        var began = outside.Now;
        while (true)
        {
            var activity = outside.LastActivity;
            await Task.Delay(quietTime, outside.Time);
            if (activity != outside.LastActivity)
                continue;
            history.Values = await administrator.ExportAsync();
            var unfinished = history.Values.FirstOrDefault(IsUnfinished);
            // An export is no snapshot, so it can miss work that passes from one shard to another meanwhile.
            if (unfinished is null && activity == outside.LastActivity)
                return;
            if (unfinished is not null && HasWaitedEnough(began))
                throw new StuckException("work does not run", $"{unfinished.Key} has {unfinished.Name}", unfinished.Key);
        }
    }

    /// <summary>Checks the history once it is complete. A table or a log that is behind gets some more time.</summary>
    /// <exception cref="StuckException">Some work does not end, or an entity cannot be read.</exception>
    public async Task<Evidence> CheckAsync()
    {
        var began = outside.Now;
        while (true)
        {
            await WaitForWorkAsync();
            var activity = outside.LastActivity;
            history.Parked = await administrator.ListParkedAsync();
            var unread = await ReadEntitiesAsync();
            var isLast = HasWaitedEnough(began);
            if (unread is not null && isLast)
                throw new StuckException("an entity cannot be read", unread, unread);
            if (unread is null && activity == outside.LastActivity)
            {
                var evidence = ReferenceModel.Check(history);
                if (isLast || !evidence.Findings.Exists(finding => finding.IsPending))
                    return evidence;
            }

            await Task.Delay(checkEvery, outside.Time);
        }
    }

    /// <summary>Has clients execute one instruction for each entity that has had a turn. Returns their paths by key.</summary>
    public async Task<Dictionary<string, string>> VisitEntitiesAsync(Op op)
    {
        outside.CopyTo(history);
        readings++;
        var keys = history.Runs.Where(run => run.IsTurn).Select(run => run.Entity).Distinct();
        var paths = keys.ToDictionary(key => key, key => $"{history.Prefix}{History.FinalPath}{readings}-{key}");
        foreach (var some in paths.Chunk(ConcurrentReads))
            await Task.WhenAll(some.Select(one => cluster.RunAsync(readings, new(one.Value, 0, $"{new Instruction(op, one.Key)}"))));
        return paths;
    }

    private bool IsUnfinished(ExportedValue value) => StoredKinds.IsUnfinished(value) || (StoredKinds.IsBegunTurn(value) && !outside.HasFormerRelease);

    private bool HasWaitedEnough(TimeSpan began) => outside.Now - began > patience && outside.Now - outside.LastActivity > patience;

    /// <summary>Returns an entity that could not be read; null: all were.</summary>
    private async Task<string?> ReadEntitiesAsync()
    {
        var paths = await VisitEntitiesAsync(Op.Read);
        outside.CopyTo(history);
        var reads = history.Runs.Where(run => run is { Role: Role.Client, HasReturned: true }).ToLookup(run => run.Cause);
        foreach (var (key, path) in paths)
        {
            if (reads[path].FirstOrDefault() is not { } read)
                return key;
            history.FinalReads[key] = read;
        }

        return null;
    }
}
