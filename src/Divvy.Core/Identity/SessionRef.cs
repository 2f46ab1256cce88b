namespace Divvy.Core.Identity;

/// <summary>An owner: an instance in one session. The same instance in a new session is a different owner
/// (R1).</summary>
public readonly record struct SessionRef(InstanceId Instance, SessionId Session) : IComparable<SessionRef>
{
    public int CompareTo(SessionRef other)
    {
        var byInstance = Instance.CompareTo(other.Instance);
        return byInstance != 0 ? byInstance : Session.CompareTo(other.Session);
    }

    public override string ToString() => $"{Instance}/{Session}";
}
