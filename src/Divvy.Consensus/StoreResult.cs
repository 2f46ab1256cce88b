namespace Divvy.Consensus;

/// <summary>The response to a command: the same on every member that applied it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record StoreResult
{
    private protected StoreResult()
    {
    }
}
