using System.Diagnostics;
using System.Runtime;
using Divvy.Store;
using Microsoft.Extensions.Logging;

namespace Divvy.Node.Memory;

/// <summary>Runs the collections that <see cref="TrimPolicy"/> asks for.</summary>
/// <param name="member">Returns the node's store member; null: it has none.</param>
/// <param name="logger">The log.</param>
internal sealed partial class HeapTrimmer(Func<EmbeddedStore?> member, ILogger logger)
{
    private static readonly TimeSpan lookEvery = TimeSpan.FromMilliseconds(20);

    private readonly TrimPolicy policy = new();

    /// <summary>Ends when it is cancelled.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            // Nodes come to rest together, and should not pause together.
            await Task.Delay(TrimPolicy.Period * Random.Shared.NextDouble(), stopping).ConfigureAwait(false);
            while (true)
            {
                await Task.Delay(TrimPolicy.Period, stopping).ConfigureAwait(false);
                // Any other mode means that the application wants no pauses, or has no background collections.
                if (member() is not { } store || GCSettings.LatencyMode != GCLatencyMode.Interactive
                    || !policy.ShouldSurvey(Sample(store)))
                    continue;
                await TrimAsync(stopping).ConfigureAwait(false);
                policy.NoteSurveyed(Sample(store));
            }
        }
        catch (OperationCanceledException)
        {
            // The node stops.
        }
    }

    private static HeapSample Sample(EmbeddedStore store) => new(
        GC.GetTotalAllocatedBytes(),
        GC.GetGCMemoryInfo().TotalCommittedBytes,
        store.EstimatedBytes,
        store.Snapshot().Revision);

    /// <summary>The runtime may run a full collection in the foreground, although it was asked not to.</summary>
    private static GCMemoryInfo LastFullCollection()
    {
        var background = GC.GetGCMemoryInfo(GCKind.Background);
        var blocking = GC.GetGCMemoryInfo(GCKind.FullBlocking);
        return background.Index > blocking.Index ? background : blocking;
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "The node is at rest, and has returned {Megabytes} MB of memory in a pause of {Milliseconds} ms.")]
    private static partial void LogTrimmed(ILogger logger, long megabytes, long milliseconds);

    private async Task TrimAsync(CancellationToken stopping)
    {
        var before = LastFullCollection().Index;
        var watch = Stopwatch.StartNew();
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        while (LastFullCollection().Index == before && watch.Elapsed < TrimPolicy.Period)
            await Task.Delay(lookEvery, stopping).ConfigureAwait(false);
        var survey = LastFullCollection();
        var liveBytes = survey.HeapSizeBytes - survey.FragmentedBytes;
        if (!TrimPolicy.ShouldCompact(liveBytes, survey.TotalCommittedBytes, watch.Elapsed))
            return;
        watch.Restart();
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        var returned = survey.TotalCommittedBytes - GC.GetGCMemoryInfo().TotalCommittedBytes;
        LogTrimmed(logger, returned / 1_000_000, watch.ElapsedMilliseconds);
    }
}
