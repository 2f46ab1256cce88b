using Divvy.Rpc.Sharding;

namespace Divvy.Rpc;

/// <summary>The methods by which owners keep values (Protos/divvy/values.proto), and their limits.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ValueMethods
{
    /// <summary>Changes in one write; etcd takes 128 operations.</summary>
    public const int MaxChanges = 100;

    /// <summary>Bytes of keys and values in one write; etcd takes 1.5 MiB.</summary>
    public const int MaxBytes = 1024 * 1024;

    /// <summary>The name of a stamp that exists if a record of shapes renumbers an enum. No shard can have this name,
    /// and servers without shapes can read it too.</summary>
    internal const string RenumberedMark = "@renumbered";

    /// <summary>Characters in the report of a rejected instance.</summary>
    internal const int MaxRejectionLength = 4000;

    /// <summary>Bytes of one state transfer through the servers. Each stays in the store's history until a compaction,
    /// and a deployment moves every shard.</summary>
    internal const int MaxTransferBytes = 64 * 1024;

    public static readonly RpcMethod<WriteValuesRequest, WriteValuesResponse> Write =
        new("divvy.v1.Values", "WriteValues");

    public static readonly RpcMethod<ReadValuesRequest, ReadValuesResponse> Read =
        new("divvy.v1.Values", "ReadValues");

    public static readonly RpcMethod<ReleaseValuesRequest, ReleaseValuesResponse> Release =
        new("divvy.v1.Values", "ReleaseValues");

    internal static readonly RpcMethod<SyncDatabaseRequest, SyncDatabaseResponse> SyncDatabase =
        new("divvy.v1.Values", "SyncDatabase");

    internal static readonly RpcMethod<SyncShapesRequest, SyncShapesResponse> SyncShapes =
        new("divvy.v1.Values", "SyncShapes");

    internal static readonly RpcMethod<SyncCrashesRequest, SyncCrashesResponse> SyncCrashes =
        new("divvy.v1.Values", "SyncCrashes");

    internal static readonly RpcMethod<PutTransferRequest, PutTransferResponse> PutTransfer =
        new("divvy.v1.Values", "PutTransfer");

    internal static readonly RpcMethod<TakeTransferRequest, TakeTransferResponse> TakeTransfer =
        new("divvy.v1.Values", "TakeTransfer");
}
