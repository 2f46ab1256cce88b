namespace Divvy.Core.Streams;

/// <summary>Whether a holder may write now.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum LeasePermission
{
    /// <summary>It may.</summary>
    Granted,

    /// <summary>Another write of the row is in flight, or its outcome is being determined. Retry later.</summary>
    Later,

    /// <summary>The lease term has ended.</summary>
    Lost,
}
