using System.Text.Json;
using Divvy.Client.Etcd;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Mirror;
using Divvy.Ownership.Layout;

namespace Divvy.Ownership.Databases;

/// <summary>The namespace settings that a cluster without disks leaves to its successor (D5 in
/// docs/design/database.md), as a JSON object by name.</summary>
internal static class ClusterSettings
{
    /// <summary>Leaves out what describes the shards of this cluster.</summary>
    public static byte[] Capture(StoreSnapshot state)
    {
        var configs = state.Names.Select(state.Get).Where(space => !space.Config!.Deleting)
            .ToDictionary(space => space.Name, ToLeave);
        return JsonSerializer.SerializeToUtf8Bytes(configs, StoreJson.Default.DictionaryStringNamespaceConfig);
    }

    /// <summary>Whether captured settings have a namespace as it is now, or lack one that is gone or being deleted.
    /// </summary>
    public static bool Has(byte[] settings, string name, NamespaceSnapshot? space)
    {
        var saved = Read(settings).FirstOrDefault(one => one.Key == name).Value;
        if (space is null or { Config.Deleting: true })
            return saved is null;
        return saved is not null && StoreCodec.Encode(saved).AsSpan().SequenceEqual(StoreCodec.Encode(ToLeave(space)));
    }

    /// <summary>Whether the namespace is to grow, and has not begun to.</summary>
    public static bool IsGrowthPending(NamespaceSnapshot space) =>
        space.Config!.GrowsTo > space.Config.Shards && space.Shards.Count <= space.Config.Shards;

    /// <summary>Creates the namespaces in a new store, and then gives the cluster its ID. Every node can call this
    /// before it serves: it changes nothing in a cluster that has an ID.</summary>
    /// <param name="store">The store.</param>
    /// <param name="cluster">The ID under which the cluster holds its database.</param>
    /// <param name="settings">What <see cref="Capture"/> has returned in the former cluster; empty: nothing.</param>
    /// <param name="hosted">The namespaces of the application. Their shards and layout override the former ones,
    /// except that a namespace which has grown does not shrink.</param>
    /// <param name="cancellationToken">Cancels the writes.</param>
    /// <exception cref="EtcdException">The store did not respond.</exception>
    public static async Task InheritAsync(
        IEtcdClient store,
        string cluster,
        byte[] settings,
        IReadOnlyDictionary<string, NamespaceConfig> hosted,
        CancellationToken cancellationToken)
    {
        var layout = new StoreLayout();
        var isNew = EtcdCompare.Missing(layout.ClusterId);
        foreach (var (name, stored) in Read(settings).Where(space => StoreLayout.IsName(space.Key)))
        {
            var config = hosted.GetValueOrDefault(name) is { } own
                ? stored with { Shards = own.Shards, Layout = own.Layout }
                : stored;
            if (config.GrowsTo is { } grown)
            {
                var shards = Math.Max(config.Shards, grown);
                config = config with { Shards = shards, GrowsTo = shards };
            }

            var key = layout.Namespace(name);
            var create = EtcdTxn.If(isNew, EtcdCompare.Missing(key)).Then(EtcdOp.Put(key, StoreCodec.Encode(config)));
            await store.TxnAsync(create, cancellationToken).ConfigureAwait(false);
        }

        var naming = EtcdTxn.If(isNew).Then(EtcdOp.Put(layout.ClusterId, cluster));
        await store.TxnAsync(naming, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>A successor starts with the grown number, so a growth that could not begin is left out.</summary>
    private static NamespaceConfig ToLeave(NamespaceSnapshot space)
    {
        var config = space.Config!;
        var growsTo = IsGrowthPending(space) ? config.Shards : config.GrowsTo;
        return config with { LaidOut = false, Approved = null, GrowsTo = growsTo };
    }

    /// <summary>Settings that were damaged by hand must not keep every cluster from starting.</summary>
    private static IEnumerable<KeyValuePair<string, NamespaceConfig>> Read(byte[] settings)
    {
        try
        {
            var configs = JsonSerializer.Deserialize(settings, StoreJson.Default.DictionaryStringNamespaceConfig);
            return configs?.Where(space => space.Value is not null) ?? [];
        }
        catch (JsonException)
        {
            return [];
        }
    }
}
