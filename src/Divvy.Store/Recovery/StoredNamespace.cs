using System.Text;
using Divvy.Consensus.Mvcc;

namespace Divvy.Store.Recovery;

/// <summary>A namespace of Divvy's servers in a store that is inspected or restored.</summary>
/// <param name="Prefix">What the servers put before all their keys.</param>
/// <param name="Name">Its name.</param>
/// <param name="Settings">The key with its settings.</param>
internal sealed record StoredNamespace(string Prefix, string Name, KeyRecord Settings)
{
    private const string Namespaces = "/shard-distributor/namespaces/";

    public KeyRange Sessions => Under($"{Prefix}/services/{Name}");

    public KeyRange Values => Under($"{Prefix}/values/{Name}");

    /// <summary>What the keys of its values have before their paths, in bytes.</summary>
    public int ValuePrefixLength => Encoding.UTF8.GetByteCount($"{Prefix}/values/{Name}/");

    public static List<StoredNamespace> FindAll(MvccStore store) =>
    [
        .. from record in store.Range(new RangeOperation(KeyRange.From(default))).Records
           where record.Key.Span.IndexOf("/shard-distributor/namespaces/"u8) >= 0
           let parts = Encoding.UTF8.GetString(record.Key.Span).Split(Namespaces, 2)
           where !parts[1].Contains('/') && !parts[0].Contains("/values/", StringComparison.Ordinal)
           select new StoredNamespace(parts[0], parts[1], record),
    ];

    /// <summary>Values that the store still has of such a namespace are outdated.</summary>
    public bool IsInDatabase(MvccStore store) =>
        Count(store, KeyRange.Single(Encoding.UTF8.GetBytes($"{Prefix}/stamps/{Name}/@database"))) > 0;

    public long CountValues(MvccStore store) => Count(store, Values);

    private static long Count(MvccStore store, KeyRange keys) =>
        store.Range(new RangeOperation(keys) { CountOnly = true }).Count;

    /// <summary>'0' follows '/'.</summary>
    private static KeyRange Under(string path) =>
        KeyRange.Interval(Encoding.UTF8.GetBytes($"{path}/"), Encoding.UTF8.GetBytes($"{path}0"));
}
