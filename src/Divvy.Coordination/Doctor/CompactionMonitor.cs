using System.Globalization;
using System.Text;
using Divvy.Client.Etcd;
using Divvy.Coordination.Layout;

namespace Divvy.Coordination.Doctor;

/// <summary>Measures how much an external etcd has grown since its last compaction. It never compacts, because other
/// clients may need the history. Thread-safe.</summary>
/// <remarks>The size after the last compaction is kept in the store, so that the measurement survives restarts of the
/// servers. It is the smallest size seen, because a compaction frees its space gradually.</remarks>
internal sealed class CompactionMonitor(
    IEtcdClient store, StoreLayout layout, CoordinationOptions options, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    private volatile EtcdHistory? latest;

    /// <summary>Whether the server is on an external etcd, and can read its metrics.</summary>
    public bool IsEnabled => options is { ReadOwnMember: null, ReadEtcdMetrics: not null };

    /// <summary>The last measurement that succeeded; null: there has been none.</summary>
    public EtcdHistory? Latest => latest;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await MeasureAsync(cancellationToken).ConfigureAwait(false);
            await Task.Delay(Interval, time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Null: no member has returned its metrics, or the store does not respond.</summary>
    public async Task<EtcdHistory?> MeasureAsync(CancellationToken cancellationToken)
    {
        var members = await Task.WhenAll(store.Endpoints.Select(endpoint => ReadAsync(endpoint, cancellationToken)))
            .ConfigureAwait(false);
        if (members.OfType<EtcdHistory>().MaxBy(one => (one.CompactRevision, one.UsedBytes)) is not { } history)
            return null;
        using var late = new CancellationTokenSource(Timeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        try
        {
            var baseline = await UpdateBaselineAsync(history, both.Token).ConfigureAwait(false);
            return latest = history with { BaselineBytes = baseline };
        }
        catch (Exception failure) when (failure is EtcdException or OperationCanceledException)
        {
            return null;
        }
    }

    private async Task<EtcdHistory?> ReadAsync(string endpoint, CancellationToken cancellationToken)
    {
        using var late = new CancellationTokenSource(Timeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        try
        {
            var page = await options.ReadEtcdMetrics!(endpoint, both.Token).ConfigureAwait(false);
            return EtcdMetrics.ParseHistory(page);
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>The key holds the revision of a compaction and a size, separated by a space.</summary>
    private async Task<long> UpdateBaselineAsync(EtcdHistory history, CancellationToken cancellationToken)
    {
        if (history.CompactRevision == 0)
            return 0;
        var revision = history.CompactRevision.ToString(CultureInfo.InvariantCulture);
        var stored = await store.GetAsync(EtcdRange.Key(layout.Compaction), null, cancellationToken)
            .ConfigureAwait(false);
        if (stored.First?.Text.Split(' ') is [var storedRevision, var size] && storedRevision == revision
            && long.TryParse(size, CultureInfo.InvariantCulture, out var baseline) && baseline <= history.UsedBytes)
            return baseline;
        var value = string.Create(CultureInfo.InvariantCulture, $"{revision} {history.UsedBytes}");
        await store.PutAsync(layout.Compaction, Encoding.UTF8.GetBytes(value), 0, cancellationToken)
            .ConfigureAwait(false);
        return history.UsedBytes;
    }
}
