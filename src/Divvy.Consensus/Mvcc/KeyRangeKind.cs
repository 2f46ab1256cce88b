namespace Divvy.Consensus.Mvcc;

[EditorBrowsable(EditorBrowsableState.Never)]
public enum KeyRangeKind
{
    Single,
    Interval,
    From,
}
