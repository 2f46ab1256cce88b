namespace Divvy.Streams.Tests.Leases.Distributed;

/// <summary>Runs in real time until it is stopped. From then on it stands still, and no timer fires.</summary>
internal sealed class StoppableClock : TimeProvider
{
    private long stoppedAt;

    public void Stop() => Volatile.Write(ref stoppedAt, base.GetTimestamp());

    public override long GetTimestamp() => Volatile.Read(ref stoppedAt) is not 0 and var at ? at : base.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        return base.CreateTimer(FireUnlessStopped, state, dueTime, period);

        void FireUnlessStopped(object? argument)
        {
            if (Volatile.Read(ref stoppedAt) == 0)
                callback(argument);
        }
    }
}
