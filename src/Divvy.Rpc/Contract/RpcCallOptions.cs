namespace Divvy.Rpc;

/// <summary>Options for one call.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RpcCallOptions
{
    public static readonly RpcCallOptions Default = new();

    /// <summary>The time limit for the call, sent as <c>grpc-timeout</c> and also enforced locally. Default: none.
    /// </summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Metadata sent with the call.</summary>
    public RpcMetadata Metadata { get; init; } = RpcMetadata.Empty;
}
