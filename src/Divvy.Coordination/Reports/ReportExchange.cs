using System.Collections.Concurrent;
using System.Text;
using Divvy.Client.Etcd;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Mirror;
using Divvy.Rpc.Sharding;
using Divvy.Rpc.Threading;
using Google.Protobuf;

namespace Divvy.Coordination.Reports;

/// <summary>Brings reports from the server that has them to the server at which somebody looks, through the store.
/// </summary>
/// <remarks>Reports change all the time, and a store that nobody compacts keeps every version. So nothing is written
/// while nobody looks, nor ever by a server that is alone. The server that is asked puts a viewer's key, under a lease
/// that it renews with each look. The others see it in their mirrors and write what they have under the same lease, so
/// everything goes when the looking ends.</remarks>
internal sealed class ReportExchange(
    IEtcdClient store, StoreLayout layout, StoreMirror mirror, ReportRegistry book, string server, TimeProvider time)
{
    /// <summary>What a server writes for one namespace, on average: much is written seldom.</summary>
    private const int BytesPerSecond = 4 << 10;

    /// <summary>Of the binary form; as JSON it stays below the largest request of an etcd.</summary>
    private const int MaxSetBytes = 192 << 10;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ViewerTtl = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, long> leases = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (string Json, long Lease, long At)> written = new(StringComparer.Ordinal);

    /// <summary>What all servers have; that of the others comes a few seconds after the first look.</summary>
    /// <exception cref="EtcdException">The store does not answer.</exception>
    public async Task<ReportSet> ReadAsync(NamespaceSnapshot space, CancellationToken cancellationToken)
    {
        List<ReportSet> sets = [book.Of(space.Name)];
        var others = space.Candidates.Values.Where(candidate => candidate.Server != server)
            .Select(candidate => layout.ReportPrefix(space.Name) + candidate.Server).ToHashSet();
        if (others.Count > 0)
        {
            await AskAsync(space.Name, cancellationToken).ConfigureAwait(false);
            var stored = await store
                .GetAsync(EtcdRange.Prefix(layout.ReportPrefix(space.Name)), null, cancellationToken)
                .ConfigureAwait(false);
            sets.AddRange(stored.Items.Where(kv => others.Contains(kv.Key))
                .OrderByDescending(kv => kv.ModRevision).Select(Decode));
        }
        return new ReportSet
        {
            Instances = { sets.SelectMany(set => set.Instances).DistinctBy(report => report.Session) },
            Gateways = { sets.SelectMany(set => set.Gateways).DistinctBy(report => report.Gateway) },
        };
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await PeriodicDelay.WaitAsync(Interval, time, cancellationToken).ConfigureAwait(false);
            var snapshot = mirror.Current;
            foreach (var name in snapshot.Names.Union(written.Keys).ToList())
            {
                var lease = snapshot.Get(name).Viewers.FirstOrDefault(viewer => viewer.Key != server).Value;
                if (lease == 0 || !await TryPublishAsync(name, lease, cancellationToken).ConfigureAwait(false))
                    written.Remove(name);
            }
        }
    }

    private async Task AskAsync(string space, CancellationToken cancellationToken)
    {
        if (leases.TryGetValue(space, out var known)
            && await store.KeepAliveOnceAsync(known, cancellationToken).ConfigureAwait(false) > TimeSpan.Zero)
            return;
        var lease = await store.GrantAsync(ViewerTtl, 0, cancellationToken).ConfigureAwait(false);
        await store.PutAsync(layout.Viewer(space, server), "{}"u8.ToArray(), lease.Id, cancellationToken)
            .ConfigureAwait(false);
        leases[space] = lease.Id;
    }

    private async Task<bool> TryPublishAsync(string space, long lease, CancellationToken cancellationToken)
    {
        var isThere = written.TryGetValue(space, out var last) && last.Lease == lease;
        if (isThere && time.GetElapsedTime(last.At).TotalSeconds < last.Json.Length / BytesPerSecond)
            return true;
        var (all, left) = (book.Of(space), MaxSetBytes);
        var json = JsonFormatter.Default.Format(new ReportSet
        {
            Instances = { all.Instances.TakeWhile(report => (left -= report.CalculateSize()) >= 0) },
            Gateways = { all.Gateways.TakeWhile(report => (left -= report.CalculateSize()) >= 0) },
        });
        if (isThere && json == last.Json)
            return true;
        try
        {
            await store
                .PutAsync(layout.ReportPrefix(space) + server, Encoding.UTF8.GetBytes(json), lease, cancellationToken)
                .ConfigureAwait(false);
            written[space] = (json, lease, time.GetTimestamp());
            return true;
        }
        catch (EtcdException)
        {
            return false;
        }
    }

    private static ReportSet Decode(Kv stored)
    {
        try
        {
            return new JsonParser(JsonParser.Settings.Default.WithIgnoreUnknownFields(true))
                .Parse<ReportSet>(Encoding.UTF8.GetString(stored.Value.Span));
        }
        catch (Exception failure) when (failure is InvalidProtocolBufferException or InvalidJsonException)
        {
            return new ReportSet();
        }
    }
}
