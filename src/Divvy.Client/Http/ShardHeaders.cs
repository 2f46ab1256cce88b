namespace Divvy.Client.Http;

/// <summary>The HTTP headers of shard requests and responses.</summary>
public static class ShardHeaders
{
    /// <summary>Request: the sharded service.</summary>
    public const string Namespace = "Divvy-Namespace";

    /// <summary>Request: the cluster of the router. An instance of another one rejects it with 421.</summary>
    internal const string Cluster = "Divvy-Cluster";

    /// <summary>Request: the caller as the instance or gateway that forwards it saw it.</summary>
    internal const string Origin = "Divvy-Origin";

    /// <summary>Request: the shard that the router chose. Response: the shard that it applies to.</summary>
    public const string Shard = "Divvy-Shard";

    /// <summary>Request: the generation in the router's table. Response: the owner's generation (fencing
    /// token).</summary>
    public const string Generation = "Divvy-Generation";

    /// <summary>Request: the record revision in the router's table. 421: the newest one known.</summary>
    public const string Revision = "Divvy-Revision";

    /// <summary>Request: the key that the router hashed. It determines the shard if <see cref="Shard"/> is absent. An
    /// endpoint with <c>RequireShard</c> rejects the request if it reads a different key.</summary>
    public const string Key = "Divvy-Key";

    /// <summary>Request: the URI-escaped key, for keys that are not valid header values.</summary>
    public const string EscapedKey = "Divvy-Key-Escaped";

    /// <summary>Request: an instance forwarded it, so it is not forwarded again.</summary>
    public const string Forwarded = "Divvy-Forwarded";

    /// <summary>Request: the shards whose handlers sent it, outermost first (<c>a,b</c>). A shard that is being
    /// released serves such a request itself, because waiting for the next owner would deadlock.</summary>
    public const string Within = "Divvy-Within";

    /// <summary>Request: <c>1</c> allows a standby to serve it (reads only). Response: a standby served it.</summary>
    public const string Replica = "Divvy-Replica";

    /// <summary>Response: the instance that sent it.</summary>
    public const string Instance = "Divvy-Instance";

    /// <summary>Response over HTTP/1.1 without TLS: <c>1</c> means that this port also supports HTTP/2.</summary>
    public const string Http2 = "Divvy-Http2";

    /// <summary>421: the instance id of the last known owner.</summary>
    public const string Owner = "Divvy-Owner";

    /// <summary>421: the owner's address.</summary>
    public const string OwnerAddress = "Divvy-Owner-Address";

    /// <summary>503: <c>1</c> means that the request was not executed, so any method can be retried.</summary>
    public const string NotExecuted = "Divvy-Not-Executed";

    /// <summary>State transfer: the target session, in hexadecimal.</summary>
    public const string Session = "Divvy-Session";
}
