namespace Divvy.Entities;

/// <summary>Options for entities and their callers, bound to the <c>Divvy:Entities</c> configuration section.</summary>
public sealed class EntityOptions
{
    /// <summary>How long a receipt outlasts its caller's patience. It covers clocks that differ, and pauses.</summary>
    internal static readonly TimeSpan ReceiptMargin = TimeSpan.FromMinutes(2);

    internal static readonly TimeSpan MaxRetention = TimeSpan.FromDays(30);

    /// <summary>The time limit for a call, including retries. Keep it above the session TTL, so that callers do not
    /// notice a crash of the owner. At most one hour. Default: 30 seconds.</summary>
    public TimeSpan CallTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a method may run before its turn fails. Less than <see cref="CallTimeout"/>. Default: 20
    /// seconds.</summary>
    public TimeSpan TurnTimeout { get; set; } = TimeSpan.FromSeconds(20);

    /// <summary>How many turns may wait for one entity. Further calls are rejected. Default: 1,024.</summary>
    public int MaxQueuedTurns { get; set; } = 1024;

    /// <summary>How many undelivered messages, and how many unfinished effects, an entity may have before the turns
    /// that add more fail. Default: 4,096.</summary>
    public int MaxOutbox { get; set; } = 4096;

    /// <summary>How much parked work an entity may have. Beyond it, messages and timers that fail are retried each
    /// minute instead, and turns that start effects fail. Default: 4,096.</summary>
    public int MaxParked { get; set; } = 4096;

    /// <summary>How often a failing message or timer is tried if its method has no retry policy. The delay doubles from
    /// one second to one minute. Default: 10.</summary>
    public int MaxAttempts { get; set; } = 10;

    /// <summary>How long an idempotency key is remembered. At most 30 days. Default: one hour.</summary>
    public TimeSpan IdempotencyRetention { get; set; } = TimeSpan.FromHours(1);

    /// <summary>Whether clients never use an idempotency key for a second operation, as with random UUIDs. A repeat
    /// then has the same identifiers at any time, even if a restore has lost its record. A second operation with the
    /// same key would have them too, so a provider would ignore its effects. Default: false.</summary>
    public bool HasUniqueIdempotencyKeys { get; set; }

    /// <summary>The space for the idempotency keys of HTTP requests and of calls, in bytes for the whole namespace.
    /// Beyond it, a new key is rejected with status 429. Default: 0, which means up to half of the space for values,
    /// or no limit for values that are loaded on demand from a database.</summary>
    public long MaxIdempotencyBytes { get; set; }

    /// <summary>How many events of an entity are kept for subscribers that resume. Default: 1,000.</summary>
    public int MaxEvents { get; set; } = 1000;

    /// <summary>How long an event is kept. At most 30 days. Default: one hour.</summary>
    public TimeSpan EventRetention { get; set; } = TimeSpan.FromHours(1);

    /// <summary>How long an idle entity's object stays in memory. Default: one minute.</summary>
    public TimeSpan IdleTimeout { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>The memory for the objects of idle entities, in bytes per instance, as estimated from the size of their
    /// states. Default: 64 MiB.</summary>
    public long MaxIdleBytes { get; set; } = 64 << 20;

    /// <summary>Whether timers and messages wait in this instance, as after <c>divvy ns pause</c>. Default: false.
    /// </summary>
    public bool IsPaused { get; set; }

    /// <summary>How long a run that has made a recorded call with other arguments can still make the right one.
    /// </summary>
    internal TimeSpan RerunPatience { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>About how much due work of one kind a shard keeps in memory.</summary>
    internal int MaxQueuedWork { get; set; } = 10_000;

    internal IEnumerable<string> Errors()
    {
        var errors = new OptionErrors();
        var least = TimeSpan.FromMilliseconds(1);
        errors.InRange(CallTimeout, least, TimeSpan.FromHours(1));
        errors.Check(
            TurnTimeout, TurnTimeout >= least && TurnTimeout < CallTimeout, "above 0 and less than CallTimeout");
        errors.Positive(MaxQueuedTurns);
        errors.Positive(MaxOutbox);
        errors.Positive(MaxParked);
        errors.Positive(MaxAttempts);
        errors.InRange(IdempotencyRetention, least, MaxRetention);
        errors.NotNegative(MaxIdempotencyBytes);
        errors.Positive(MaxEvents);
        errors.InRange(EventRetention, least, MaxRetention);
        errors.NotNegative(IdleTimeout);
        errors.NotNegative(MaxIdleBytes);
        return errors;
    }
}
