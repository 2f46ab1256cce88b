using System.Collections.Concurrent;
using Divvy.Client.Calls;
using Divvy.Client.Framing;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Microsoft.Extensions.Logging;

namespace Divvy.Entities;

/// <summary>What the entities of one namespace share in this instance. Thread-safe.</summary>
internal sealed class EntityContext
{
    private long idleBytes;

    public required EntityOptions Options { get; init; }

    public required ShardStoreOptions Store { get; init; }

    public required EntityTransport Transport { get; init; }

    public required IReadOnlyDictionary<string, HostedType> Types { get; init; }

    public required IReadOnlyList<EntityJob> Jobs { get; init; }

    public required IServiceProvider Services { get; init; }

    /// <summary>The clock of timers, which a test can replace. Timeouts use the transport's.</summary>
    public required TimeProvider Dates { get; init; }

    public required Func<bool> HasSession { get; init; }

    /// <summary>Returns the number above which events are numbered since the last restore; 0: there was none.</summary>
    public Func<long> EventFloor { get; init; } = static () => 0;

    public required ILogger Log { get; init; }

    /// <summary>The space for the namespace's request records.</summary>
    public long MaxRecordBytes { get; init; } = long.MaxValue;

    /// <summary>The methods whose use of <c>FlushAsync</c> has been logged.</summary>
    public ConcurrentDictionary<EntityMethod, bool> WarnedMethods { get; } = [];

    public Pacer Timers => LazyInitializer.EnsureInitialized(ref field, () => new(Transport.Time));

    public IShardCallSerializer Serializer => Transport.Serializer;

    public DateTimeOffset Now => Dates.GetUtcNow();

    public long NowMs => Now.ToUnixTimeMilliseconds();

    /// <summary>Counts the memory of entities' objects, and returns the sum.</summary>
    public long AddIdleBytes(long change) => Interlocked.Add(ref idleBytes, change);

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
