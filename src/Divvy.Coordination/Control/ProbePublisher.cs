using Divvy.Client.Etcd;
using Divvy.Coordination.Health;
using Divvy.Coordination.Layout;

namespace Divvy.Coordination.Control;

/// <summary>Writes the probe reports of this server's routers to the store whenever they change. They are attached to
/// the server's lease, so the votes of a lost server expire.</summary>
internal sealed class ProbePublisher(
    IEtcdClient store, StoreLayout layout, ProbeRegistry registry, ServerLease lease, string server, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>What the store may have, by namespace. An empty value: the outcome of the last write is
    /// unknown.</summary>
    private readonly Dictionary<string, (byte[] Value, long Lease)> written = new(StringComparer.Ordinal);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(Interval, time, cancellationToken).ConfigureAwait(false);
            var records = registry.Summarize();
            foreach (var space in records.Keys.Union(written.Keys, StringComparer.Ordinal).ToList())
            {
                try
                {
                    await PublishAsync(space, records.GetValueOrDefault(space), cancellationToken)
                        .ConfigureAwait(false);
                }
                catch (EtcdException)
                {
                    written[space] = ([], 0);
                }
            }
        }
    }

    private async Task PublishAsync(string space, ProbeRecord? record, CancellationToken cancellationToken)
    {
        var key = layout.Probe(space, server);
        if (record is null)
        {
            await store.DeleteAsync(EtcdRange.Key(key), false, cancellationToken).ConfigureAwait(false);
            written.Remove(space);
            return;
        }
        var (value, known) = (StoreCodec.Encode(record), written.GetValueOrDefault(space));
        var leaseId = (await lease.GetAsync(cancellationToken).ConfigureAwait(false)).LeaseId;
        if (leaseId == known.Lease && value.AsSpan().SequenceEqual(known.Value))
            return;
        await store.PutAsync(key, value, leaseId, cancellationToken).ConfigureAwait(false);
        written[space] = (value, leaseId);
    }
}
