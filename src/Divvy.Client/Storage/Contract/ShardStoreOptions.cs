using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;
using Divvy.Client.Shapes;
using Divvy.Configuration;
using Divvy.Core.Keys;
using Divvy.Rpc;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Client.Storage;

/// <summary>Options for a <see cref="ShardStore"/>, bound to the <c>Divvy:Store</c> configuration section.</summary>
public sealed class ShardStoreOptions
{
    internal const int DefaultPlainKeys = 1024;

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

    /// <summary>The path of a file that contains the <see cref="ConnectionString"/>, and overrides it. It is read again
    /// when the database rejects a login, so a rotated password needs no restart. Default: none.</summary>
    public string? ConnectionStringFile { get; set; }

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

    /// <summary>Creates these options again, from the configuration as it is now.</summary>
    internal Func<ShardStoreOptions>? ReadAgain { get; set; }

    internal bool HasConnectionString =>
        !string.IsNullOrWhiteSpace(ConnectionString) || !string.IsNullOrWhiteSpace(ConnectionStringFile);

    /// <summary>A smaller shard is loaded again as quickly as its recent writes are.</summary>
    internal int MinValuesForNote { get; init; } = 500;

    /// <summary>How many small keys of a shard are kept as objects.</summary>
    internal int PlainKeys { get; init; } = DefaultPlainKeys;

    internal List<Migration> Migrations { get; } = [];

    internal SortedSet<string> Dropped { get; } = new(StringComparer.Ordinal);

    internal SortedSet<string> Accepted { get; } = new(StringComparer.Ordinal);

    /// <summary>The <see cref="Serializer"/> for the form in which the namespace stores its values.</summary>
    internal ShapeCodec Codec
    {
        get => field ?? LazyInitializer.EnsureInitialized(
            ref field, () => new(new(Serializer, Migrations), ShapeBinding.None));
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Converts what was stored as <typeparamref name="TOld"/> wherever <typeparamref name="TNew"/> is read,
    /// at any depth. It runs on every read until the value is written again, so it must be quick and have no side
    /// effects. Versions that do not know the new type must have stopped, and cannot start again.</summary>
    public ShardStoreOptions AddMigration<TOld, TNew>(Func<TOld, TNew> convert)
    {
        ArgumentNullException.ThrowIfNull(convert);
        Migrations.Add(Migration.Of(convert, revert: null));
        return this;
    }

    /// <summary>Adds a migration, but keeps storing <typeparamref name="TOld"/>, so that older versions can run beside
    /// this one and after it. Remove <paramref name="revert"/> in a later deployment.</summary>
    /// <param name="convert">Runs on every read.</param>
    /// <param name="revert">Runs on every write. The write fails if its value would not be read back as it was.</param>
    /// <exception cref="ArgumentException"><typeparamref name="TNew"/> is a scalar of .NET, or one of the types has
    /// such a migration already.</exception>
    public ShardStoreOptions AddMigration<TOld, TNew>(Func<TOld, TNew> convert, Func<TNew, TOld> revert)
    {
        ArgumentNullException.ThrowIfNull(convert);
        ArgumentNullException.ThrowIfNull(revert);
        var added = Migration.Of(convert, revert);
        if (TypeLayout.IsScalar(added.To) && !added.To.IsEnum)
        {
            throw new ArgumentException(
                $"A migration with revert would change every {added.To.Name}. Migrate the type that holds it.");
        }

        var reverting = Migrations.FindAll(one => one.Revert is not null);
        if (reverting.Find(one => one.To == added.To || one.To == added.From || one.From == added.To) is { } other)
            throw new ArgumentException($"{other.To.Name} is still stored as {other.From.Name}. Finish that first.");
        Migrations.Add(added);
        return this;
    }

    /// <summary>Declares that something which earlier versions have stored was removed on purpose. It deletes no
    /// state. The declaration can be deleted once it has been deployed, and each recurring timer of a dropped method
    /// has been parked once, which ends it.</summary>
    /// <param name="name">A class, an exception or the type of a value, such as <c>Account</c>, or a method or
    /// collection, such as <c>Account.Deposit</c>.</param>
    public ShardStoreOptions Drop(string name)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        Dropped.Add(name.Trim());
        return this;
    }

    /// <summary>Declares that a change which Divvy has rejected affects no value, for example because all were
    /// rewritten. A value that it does affect is misread, or cannot be read.</summary>
    /// <param name="id">The identifier from the message. It stands for that one change.</param>
    public ShardStoreOptions AcceptChange(string id)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(id);
        Accepted.Add(id.Trim());
        return this;
    }

    internal static long WithinMemory(long bytes) =>
        Math.Min(bytes, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2);

    internal long ShareOf(HashRange range) =>
        Math.Max(ValueMethods.MaxBytes, (long)((range.Width * (ulong)MaxBytes) >> 64));

    /// <summary>The setting that would choose a database if it were not empty; null: there is none.</summary>
    internal string? FindEmptyConnection()
    {
        if (Engine is not null || HasConnectionString || (ConnectionString ?? ConnectionStringFile) is null)
            return null;
        return ConnectionString is null ? "Store:ConnectionStringFile" : "Store:ConnectionString";
    }

    internal IEnumerable<IgnoredSetting> FindIgnored()
    {
        var defaults = new ShardStoreOptions();
        if (Loading == ValueLoading.Resident && CacheBytes != defaults.CacheBytes)
            yield return new("Store:CacheBytes", "resident values have no cache. Set Store:Loading to OnDemand.");
        if (Engine is null && !HasConnectionString && Schema != defaults.Schema)
            yield return new("Store:Schema", "the servers keep the values. Set Store:ConnectionString.");
        if (FindEmptyConnection() is { } empty)
        {
            yield return new(
                empty,
                "it is empty, so the values are not kept in PostgreSQL. Check its secret, or remove the setting."
                    + " With AddPostgreSqlShardStore, this stops the start.");
        }
        if (!string.IsNullOrWhiteSpace(ConnectionString) && !string.IsNullOrWhiteSpace(ConnectionStringFile))
            yield return new("Store:ConnectionString", "Store:ConnectionStringFile overrides it.");
    }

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
        errors.Check(
            Serializer,
            Serializer is JsonCallSerializer { CheckedOptions: not null }
                || Migrations.TrueForAll(migration => migration.Revert is null),
            "a checked JsonCallSerializer if a migration has two functions");
        errors.Check(Loading, Enum.IsDefined(Loading), "Resident or OnDemand");
        errors.Check(
            WriteTimeout,
            WriteTimeout > TimeSpan.Zero && WriteTimeout <= TimeSpan.FromHours(1),
            "above 0 and at most an hour, such as 00:00:10");
        return errors;
    }
}
