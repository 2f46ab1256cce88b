namespace Divvy.Records;

/// <summary>How a due time is passed to an engine, which knows only expiries. Nothing else depends on this encoding.
/// </summary>
/// <remarks>Each <see cref="DuePurpose"/> has a period of expiries in the far future. So every engine finds a due value
/// through its index of expiries, an export carries it, and no release takes it for expired.</remarks>
internal static class DueTimes
{
    /// <summary>In the year 8307.</summary>
    private const long WorkStart = 200_000_000_000_000;

    /// <summary>The expiry that is just before all for a purpose. The rest of an expiry is the due time.</summary>
    public static long StartOf(DuePurpose purpose) => purpose == DuePurpose.Work ? WorkStart : WorkStart / 2;

    public static long Encode(long dueMs, DuePurpose purpose = DuePurpose.Work) =>
        StartOf(purpose) + Math.Max(1, dueMs);

    /// <summary>The Unix time at which work is due. Null: the expiry stands for no work.</summary>
    public static long? Decode(long expiresMs) => expiresMs > WorkStart ? expiresMs - WorkStart : null;
}
