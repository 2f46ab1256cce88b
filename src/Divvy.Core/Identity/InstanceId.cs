namespace Divvy.Core.Identity;

/// <summary>The readable name of an instance within its namespace. Two sessions with the same instance id are different
/// owners (R1).</summary>
public readonly record struct InstanceId(string Value) : IComparable<InstanceId>
{
    public int CompareTo(InstanceId other) => string.CompareOrdinal(Value, other.Value);

    public override string ToString() => Value;
}
