using System.Collections.Concurrent;
using Divvy.Client.Containment;
using Divvy.Client.Framing;
using Divvy.Client.Shapes;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.Rpc;
using Divvy.StorageFormats;
using Microsoft.Extensions.Logging;

namespace Divvy.Entities;

/// <summary>What the entities of one namespace share in this instance. Thread-safe.</summary>
internal sealed class EntityContext
{
    /// <summary>For the addresses, the last error and the final failure that are stored with a message.</summary>
    private const int MessageReserve = 10 * 1024;

    public required EntityOptions Options { get; init; }

    public IdleBudget Idle => field ?? LazyInitializer.EnsureInitialized(ref field, () => new(Options.MaxIdleBytes));

    public required ShardStoreOptions Store { get; init; }

    public required EntityTransport Transport { get; init; }

    public required IReadOnlyDictionary<string, HostedType> Types { get; init; }

    public required IReadOnlyList<EntityJob> Jobs { get; init; }

    /// <summary>The classes of effects, by name.</summary>
    public IReadOnlyDictionary<string, HostedEffect> Effects { get; init; } = new Dictionary<string, HostedEffect>();

    public IReadOnlyList<HostedProjection> Projections { get; init; } = [];

    public IReadOnlyList<HostedSource> Sources { get; init; } = [];

    /// <summary>The classes of the filters, outermost first.</summary>
    public IReadOnlyList<Type> Filters { get; init; } = [];

    /// <summary>Null: the application is not under test.</summary>
    public IEffectInterceptor? EffectInterceptor { get; init; }

    /// <summary>Null: no test explores the application.</summary>
    public IStepInterceptor? StepInterceptor { get; init; }

    public required IServiceProvider Services { get; init; }

    /// <summary>The clock of timers, which a test can replace. Timeouts use the transport's.</summary>
    public required TimeProvider Dates { get; init; }

    public required Func<bool> HasSession { get; init; }

    /// <summary>Returns the cluster of the host's session, which the router may not know yet; null: it has no
    /// identifier.</summary>
    public required Func<string?> Cluster { get; init; }

    /// <summary>Returns the number above which events are numbered since the last restore or import of the whole
    /// namespace; 0: there was none.</summary>
    public Func<long> EventFloor { get; init; } = static () => 0;

    public required CrashGuard Guard { get; init; }

    public required ILogger Log { get; init; }

    /// <summary>The space for the namespace's request records and receipts of keys.</summary>
    public long MaxRecordBytes { get; init; } = long.MaxValue;

    public KeySpace KeySpace =>
        field ?? LazyInitializer.EnsureInitialized(ref field, () => new(Transport, MaxRecordBytes));

    /// <summary>For the methods that were called with an idempotency key: whether a run has needed a stored seed.
    /// </summary>
    public ConcurrentDictionary<EntityMethod, bool> UsesSeed { get; } = [];

    public PollLimit Polls =>
        field ?? LazyInitializer.EnsureInitialized(ref field, () => new(Transport.MaxCallsTaken));

    /// <summary>The methods whose use of <c>FlushAsync</c> has been logged.</summary>
    public ConcurrentDictionary<EntityMethod, bool> WarnedMethods { get; } = [];

    public MethodMeter Methods { get; } = new();

    public ExceptionLog Exceptions { get; } = new();

    public Pacer Timers => LazyInitializer.EnsureInitialized(ref field, () => new(Transport.Time));

    /// <summary>One shard of the instance at a time deletes idle entities.</summary>
    public Pacer Expiries => LazyInitializer.EnsureInitialized(ref field, () => new(Transport.Time, places: 1));

    /// <summary>Reads and writes arguments, results, events and exceptions in their stored form.</summary>
    public ShapeCodec Serializer => Transport.Shapes.Hosted?.Calls ?? Transport.Shapes.Unbound;

    /// <summary>Whether instances with different shapes serve the namespace.</summary>
    public bool IsRollingOut => Transport.Shapes.Hosted?.Record?.Running.Count() > 1;

    /// <summary>The size limit of a message's arguments. What is stored must also be deliverable, and parkable.
    /// </summary>
    public int MaxPayloadBytes => MaxMessageBytes - Math.Min(MessageReserve, MaxMessageBytes / 2);

    /// <summary>The size limit of a stored message.</summary>
    public int MaxMessageBytes => Math.Min(Store.MaxValueBytes, Transport.MaxMessageBytes);

    /// <summary>The size limit of a declared exception's data, which is stored in receipts and with failures.</summary>
    public int MaxExceptionBytes => MaxMessageBytes / 8;

    public DateTimeOffset Now => Dates.GetUtcNow();

    public long NowMs => Now.ToUnixTimeMilliseconds();

    /// <summary>Whether the message for a handler can be stored. It may use half of the reserve, so that a failure
    /// fits beside arguments of the largest size.</summary>
    public bool CanStore(Message message) => message.CalculateSize() <= (MaxPayloadBytes + MaxMessageBytes) / 2;

    /// <summary>How many more values a transaction of an entity can change. The marks of projections and of its expiry
    /// follow.</summary>
    public int RoomIn(ShardTransaction transaction) =>
        ValueMethods.MaxChanges - transaction.Changes.Count - Projections.Count - 1;

    /// <summary>Differs for each owner that a shard has had, also across an import into another cluster, for each
    /// era of its database, and each time that one owner loads it.</summary>
    public ulong OwnershipOf(OpenShard shard) =>
        KeyHash.Of(Cluster() ?? "") + (ulong)shard.Shard.Generation.Value + (ulong)shard.Claim.Tenancy.Era
        + ulong.RotateLeft((ulong)shard.ClaimSequence, 32);

    /// <summary>Serializes an entity's state; null: it has none.</summary>
    public byte[]? Save(Entity entity)
    {
        using var scratch = Scratch.Rent();
        return entity.Save(scratch, Store) ? scratch.Written.ToArray() : null;
    }

    /// <summary>An expiry at least this far away. It is rounded up, so that rewriting a value seldom changes the
    /// database's index of expiries. Each key has its own steps, so that values do not expire in bursts.</summary>
    public long ExpiryAfter(TimeSpan life, string key)
    {
        var (lifeMs, stepMs) = ((long)life.TotalMilliseconds, Math.Max(1, (long)life.TotalMilliseconds / 4));
        var (leastMs, phaseMs) = (NowMs + lifeMs, (long)(KeyHash.Of(key) % (ulong)stepMs));
        return leastMs + stepMs - ((leastMs + phaseMs) % stepMs);
    }
}
