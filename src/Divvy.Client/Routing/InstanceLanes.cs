using Divvy.Client.Overload;
using Divvy.Core.Identity;

namespace Divvy.Client.Routing;

/// <summary>What this process has to do with the instance at one address. Thread-safe.</summary>
internal sealed class InstanceLanes(TimeProvider time)
{
    private long http2Session;

    public RequestLane Requests { get; } = new(time);

    public RequestLane Calls { get; } = new(time);

    public RequestLane Entities { get; } = new(time);

    /// <summary>The session that has said that its port speaks HTTP/2 without TLS; the next process there may
    /// not.</summary>
    public SessionId Http2Session
    {
        get => new(Volatile.Read(ref http2Session));
        set => Volatile.Write(ref http2Session, value.Value);
    }

    public bool IsUnused => Requests.UnderWay == 0 && Calls.UnderWay == 0 && Entities.UnderWay == 0;

    /// <inheritdoc cref="RequestLane.TakeUnanswered"/>
    public bool TakeUnanswered(long ageMs) =>
        Requests.TakeUnanswered(ageMs) | Calls.TakeUnanswered(ageMs) | Entities.TakeUnanswered(ageMs);

    /// <inheritdoc cref="RequestLane.Inherit"/>
    public void Inherit(InstanceLanes former)
    {
        Requests.Inherit(former.Requests);
        Calls.Inherit(former.Calls);
    }

    /// <inheritdoc cref="RequestLane.Abandon"/>
    public void Abandon()
    {
        Requests.Abandon();
        Calls.Abandon();
        Entities.Abandon();
    }
}
