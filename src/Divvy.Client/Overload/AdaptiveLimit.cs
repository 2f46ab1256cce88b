namespace Divvy.Client.Overload;

/// <summary>How many requests an instance can have under way without a long queue of its own. Reads no clock.</summary>
/// <remarks>
/// There is no limit until answers are late. The limit changes once a round, and a round ends with the first end of a
/// request that was sent in it: about the quickest, so that slow requests among quick ones count for nothing. If even
/// that took longer than usual by more than the caller's patience, all of them stand in a queue, and the limit becomes
/// the number that would have been in time (Little's law).
/// <para>Slow is not the same as overloaded: a handler may wait seconds for another service, however many do. So what
/// a request takes with few others beside it, or still takes after the limit was cut, is usual from then on.</para>
/// </remarks>
internal sealed class AdaptiveLimit
{
    public const int Least = 8;

    private long roundFromMs = long.MinValue;
    private long? usualMs;
    private long lastAnswerMs;
    private long answersInRound;
    private (int UnderWay, long TookMs)? beforeCut;

    public int Value { get; private set; } = int.MaxValue;

    /// <summary>What the next answer will take at least: the quicker of the last two rounds, because one alone may have
    /// waited for a move.</summary>
    public long ExpectedMs { get; private set; }

    /// <summary>A request has ended.</summary>
    /// <param name="sentMs">When it was sent.</param>
    /// <param name="underWay">How many were under way then, itself included.</param>
    /// <param name="isAnswered">False: it failed, was refused or was given up.</param>
    /// <param name="toleranceMs">How long its caller does not mind standing in a queue.</param>
    /// <param name="nowMs">The time.</param>
    public void Note(long sentMs, int underWay, bool isAnswered, long toleranceMs, long nowMs)
    {
        if (isAnswered)
            answersInRound++;
        if (sentMs < roundFromMs)
            return;
        var tookMs = nowMs - sentMs;
        if (isAnswered)
            Learn(underWay, tookMs);
        var inTimeMs = (usualMs ?? 0) + toleranceMs;
        if (tookMs > inTimeMs && underWay > Least)
        {
            // One that was given up would have taken longer still: only answers say what the instance can do.
            var done = isAnswered ? underWay : Math.Min(underWay, answersInRound);
            Value = (int)Math.Clamp(done * inTimeMs / tookMs, Least, Value);
            // Small cuts add up until they can show whether they help.
            if (beforeCut is not { } before || underWay > before.UnderWay || IsFarBelow(underWay, before.UnderWay))
                beforeCut = isAnswered ? (underWay, tookMs) : null;
        }
        else if (isAnswered)
        {
            // Quick answers lift even a limit that is not reached, until there is none.
            var room = 2 * tookMs <= toleranceMs ? long.MaxValue : (underWay * inTimeMs / tookMs) + 1;
            Value = (int)Math.Clamp(room, Value, Math.Min(3L * Value / 2, int.MaxValue));
            beforeCut = null;
        }
        else
        {
            return;
        }
        (roundFromMs, answersInRound) = (nowMs, 0);
    }

    public void LowerTo(long value) => Value = (int)Math.Min(Value, value);

    private static bool IsFarBelow(int underWay, int before) => 3L * underWay <= 2L * before;

    private void Learn(int underWay, long tookMs)
    {
        (ExpectedMs, lastAnswerMs) = (Math.Min(tookMs, lastAnswerMs), tookMs);
        usualMs = underWay <= Least ? tookMs : Math.Min(usualMs ?? tookMs, tookMs);
        if (beforeCut is { } before && IsFarBelow(underWay, before.UnderWay) && 10 * tookMs >= 9 * before.TookMs)
            (usualMs, Value) = (tookMs, Math.Max(Value, before.UnderWay));
    }
}
