using System.Globalization;

namespace Divvy.Core.Identity;

/// <summary>Identifies a session: the id of the instance's store lease. The store never reuses it.</summary>
public readonly record struct SessionId(long Value) : IComparable<SessionId>
{
    public static readonly SessionId None = default;

    public bool IsNone => Value == 0;

    public int CompareTo(SessionId other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString("x", CultureInfo.InvariantCulture);
}
