using Divvy.Client.Calls;
using Divvy.Core.Keys;
using Divvy.Rpc;

namespace Divvy.Client.Storage;

/// <summary>Options for a <see cref="ShardStore"/>, bound to the <c>Divvy:Store</c> configuration section.</summary>
public sealed class ShardStoreOptions
{
    /// <summary>The serializer for stored values. All instances must use the same one. Default: JSON.</summary>
    public IShardCallSerializer Serializer { get; set; } = new JsonCallSerializer();

    /// <summary>The maximum size of a value, in bytes. At most 1,000,000. Default: 256 KiB.</summary>
    public int MaxValueBytes { get; set; } = 256 * 1024;

    /// <summary>The maximum total size of the namespace's resident values, in bytes. At least 1 MiB. Each shard gets a
    /// share proportional to its range, and at least 1 MiB. Default: 512 MiB, or 1 GiB on a node. It is at most half
    /// of the process's available memory, because one instance might own every shard.</summary>
    public long MaxBytes { get; set; } = WithinMemory(512L << 20);

    /// <summary>Whether values are <c>Resident</c> or loaded <c>OnDemand</c>. Default: <c>Resident</c>.</summary>
    public ValueLoading Loading { get; set; }

    /// <summary>The memory for values that are loaded on demand, in bytes per instance. At least 64 KiB. Default: 128
    /// MiB, or a quarter of the process's available memory if that is less.</summary>
    public long CacheBytes { get; set; } = Math.Min(128L << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4);

    /// <summary>The PostgreSQL database for the values: a connection string, or the name of one. It needs the package
    /// <c>Divvy.PostgreSql</c>. Default: none; the servers keep the values.</summary>
    public string? ConnectionString { get; set; }

    /// <summary>The schema in the database. Default: <c>divvy</c>.</summary>
    public string Schema { get; set; } = "divvy";

    /// <summary>The name under which the cluster uses its database. When a cluster is gone, only one with the same name
    /// takes over by itself. Default: the application's name and environment, such as <c>Shop/Production</c>.</summary>
    public string? ClusterName { get; set; }

    /// <summary>Creates the engine that keeps the values, and overrides <see cref="ConnectionString"/>. The store
    /// disposes an engine that is <see cref="IDisposable"/>.</summary>
    public Func<IServiceProvider, IStateEngine>? Engine { get; set; }

    /// <summary>How long a write waits for the store. At most one hour. Default: 10 seconds.</summary>
    public TimeSpan WriteTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Whether a request or call fails when it uses another shard's key, even if this instance owns both. The
    /// failure is <see cref="ShardStoreFailure.NotOwner"/>. Default: true under a test host; otherwise the access
    /// succeeds and logs a warning.</summary>
    public bool RejectForeignKeys { get; set; }

    /// <summary>A smaller shard is loaded again as quickly as its recent writes are.</summary>
    internal int MinValuesForNote { get; init; } = 500;

    /// <summary>How many small keys of a shard are kept as objects.</summary>
    internal int PlainKeys { get; init; } = ResidentValues.PlainKeys;

    /// <summary>Each is an <see cref="IValueMigration{T}"/>.</summary>
    internal List<object> Migrations { get; } = [];

    /// <summary>Converts stored values that do not fit <typeparamref name="TNew"/> but fit
    /// <typeparamref name="TOld"/>. Migrations are tried in the order they were added, on every read until the value
    /// is written again, so they must be quick and have no side effects.</summary>
    public ShardStoreOptions AddMigration<TOld, TNew>(Func<TOld, TNew> convert)
    {
        ArgumentNullException.ThrowIfNull(convert);
        Migrations.Add(new ValueMigration<TOld, TNew>(convert));
        return this;
    }

    internal static long WithinMemory(long bytes) =>
        Math.Min(bytes, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2);

    internal long ShareOf(HashRange range) =>
        Math.Max(ValueMethods.MaxBytes, (long)((range.Width * (ulong)MaxBytes) >> 64));

    internal IEnumerable<string> Errors()
    {
        var errors = new OptionErrors();
        errors.InRange(MaxValueBytes, 1, 1_000_000);
        errors.AtLeast(MaxBytes, ValueMethods.MaxBytes);
        errors.AtLeast(CacheBytes, 64 * 1024);
        errors.Check(
            ClusterName,
            ClusterName is null || (ClusterName.Length <= 128 && !ClusterName.Any(char.IsControl)),
            "at most 128 printable characters");
        errors.Check(Loading, Enum.IsDefined(Loading), "Resident or OnDemand");
        errors.Check(
            WriteTimeout,
            WriteTimeout > TimeSpan.Zero && WriteTimeout <= TimeSpan.FromHours(1),
            "above 0 and at most an hour, such as 00:00:10");
        return errors;
    }
}
