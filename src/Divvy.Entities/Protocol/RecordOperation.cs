namespace Divvy.Entities.Protocol;

internal sealed partial class RecordOperation
{
    /// <summary>An attempt that has not updated its record for this long counts as crashed.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(6);

    /// <summary>How often a running attempt renews its lease.</summary>
    public static readonly TimeSpan RenewEvery = Lease / 3;

    private static readonly TimeSpan leastLife = TimeSpan.FromMinutes(10);

    /// <summary>How long a request can run and be resumed after it first began.</summary>
    public static TimeSpan UnfinishedLife(TimeSpan retention) => retention > leastLife ? retention : leastLife;
}
