namespace Divvy.Client.Storage;

/// <summary>Estimates how many bytes of values a namespace can hold with its engine.</summary>
internal static class StoreCapacity
{
    /// <param name="shards">The namespace.</param>
    /// <param name="heapBytes">The memory that this process can use.</param>
    /// <returns><see cref="long.MaxValue"/>: there is no limit.</returns>
    public static long Of(OpenShards shards, long heapBytes)
    {
        var options = shards.Options;
        if (shards.Client.IsDatabase)
            return options.Loading == ValueLoading.OnDemand ? long.MaxValue : options.MaxBytes;
        // What the embedded store holds if its members have as much memory as this process (docs/guides/state.md).
        var embeddedBytes = Math.Max(8L << 20, (heapBytes - (192L << 20)) / 4);
        return Math.Min(options.MaxBytes, embeddedBytes);
    }
}
