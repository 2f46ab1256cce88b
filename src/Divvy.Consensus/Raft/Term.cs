using System.Globalization;

namespace Divvy.Consensus.Raft;

/// <summary>A term of Raft's logical clock (paper section 5.1): at most one leader each; 0 before the first
/// election.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Term(ulong Value) : IComparable<Term>
{
    public static readonly Term Zero = default;

    public Term Next => new(Value + 1);

    public static bool operator <(Term left, Term right) => left.Value < right.Value;

    public static bool operator >(Term left, Term right) => left.Value > right.Value;

    public static bool operator <=(Term left, Term right) => left.Value <= right.Value;

    public static bool operator >=(Term left, Term right) => left.Value >= right.Value;

    public int CompareTo(Term other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}
