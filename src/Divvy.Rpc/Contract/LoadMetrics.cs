namespace Divvy.Rpc;

/// <summary>The names in the <c>metrics</c> of a shard's load report.</summary>
internal static class LoadMetrics
{
    /// <summary>The size of the shard's values, in mebibytes.</summary>
    public const string StoredMiB = "stored_mib";

    /// <summary>The load that the application has reported, in its own unit.</summary>
    public const string Reported = "reported";
}
