namespace Divvy.Rpc;

/// <summary>The status with which a server rejects values because its store is full. Its code also has other causes, so
/// a trailer names this one.</summary>
internal static class FullStoreStatus
{
    private const string Trailer = "divvy-store-full";

    /// <summary>etcd's protocol has only this text for it, and so have servers and owners up to version 0.3.0.
    /// </summary>
    private const string EtcdText = "space exceeded";

    public static RpcException Create(string advice) =>
        new(RpcStatusCode.ResourceExhausted, $"Storage {EtcdText}: {advice}", RpcMetadata.Empty.With(Trailer, "true"));

    public static bool Is(RpcException status) => status.Code == RpcStatusCode.ResourceExhausted
        && (status.Trailers.Get(Trailer) is not null || status.Detail.Contains(EtcdText, StringComparison.Ordinal));
}
