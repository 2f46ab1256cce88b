namespace Divvy.Client.Overload;

/// <summary>How long ago a message was sent, at least, by times that its sender says from a clock of its own. Reads no
/// clock.</summary>
/// <remarks>What lies in a socket's buffer while the receiver is stopped or busy looks new when it is read. But a
/// message that was sent a second after another one was sent no later than a second after that one arrived. An eighth
/// is allowed for clocks that run at different speeds, more than sessions allow (R18).</remarks>
internal sealed class SenderClock
{
    private const double Slowest = 1.125;

    private uint saidMs;

    /// <summary>By the receiver's clock, the latest that the last message can have been sent.</summary>
    private double sentMs = double.PositiveInfinity;

    /// <param name="senderMs">The sender's time; it wraps around.</param>
    /// <param name="nowMs">The receiver's.</param>
    public void Heard(uint senderMs, long nowMs)
    {
        sentMs = Math.Min(nowMs, sentMs + (unchecked(senderMs - saidMs) * Slowest));
        saidMs = senderMs;
    }

    /// <summary>0 for a sender that says no times.</summary>
    public long AgeMs(long nowMs) => (long)Math.Max(0, nowMs - sentMs);
}
