using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.History.Series;

/// <summary>Which samples of one reporter were counted. A sample can arrive twice and out of order: from the
/// reporter, which retries at any server, and from the other servers. Not thread-safe.</summary>
internal sealed class ReporterWindow
{
    private const int Length = 64;

    /// <summary>Network delays must not move a reporter's samples from one second to another.</summary>
    private const int OriginToleranceSeconds = 2;

    private long newest = -1;

    /// <summary>Bit n is set if the sample n seconds before the newest was counted.</summary>
    private ulong seen;

    /// <summary>The Unix time at which the reporter started.</summary>
    public long Origin { get; private set; }

    public long LastSecond => Origin + newest;

    /// <summary>Returns the origin to use, given a new estimate.</summary>
    public long Align(long estimate) =>
        Origin = Math.Abs(estimate - Origin) > OriginToleranceSeconds ? estimate : Origin;

    /// <summary>False: the sample was counted, or is too old to tell.</summary>
    public bool TryCount(long second)
    {
        Advance(second);
        if (newest - second >= Length || (seen >> (int)(newest - second) & 1) != 0)
            return false;
        seen |= 1UL << (int)(newest - second);
        return true;
    }

    public ReporterCopy Export(ulong reporter) =>
        new() { Reporter = reporter, Origin = Origin, Newest = newest, Seen = seen };

    public void Import(ReporterCopy copy)
    {
        Align(copy.Origin);
        Advance(copy.Newest);
        if (newest - copy.Newest is >= 0 and < Length and var behind)
            seen |= copy.Seen << (int)behind;
    }

    private void Advance(long second)
    {
        if (second > newest)
            (seen, newest) = (second - newest < Length ? seen << (int)(second - newest) : 0, second);
    }
}
