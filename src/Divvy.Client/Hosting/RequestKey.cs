namespace Divvy.Client.Hosting;

/// <summary>The key and shard of the request or call that the current code runs for.</summary>
internal sealed class RequestKey(string space, ShardAdmission admission, string? key)
{
    private static readonly AsyncLocal<RequestKey?> Ambient = new();

    private static volatile bool isTracked;

    /// <summary>Null outside of a request, and in background work that has outlived its request.</summary>
    public static RequestKey? Current => Ambient.Value is { HasEnded: false } current ? current : null;

    /// <summary>The request has asked which keys this instance owns, so it uses other shards on purpose.</summary>
    public bool HasListedOwned { get; set; }

    public string Namespace => space;

    public string? Key => key;

    public CancellationToken OwnershipEnded => admission.OwnershipEnded;

    /// <summary>Cancelled when the shard is about to move, and waits for the request.</summary>
    public CancellationToken Leaving => admission.Leaving;

    /// <summary>The key as the request's path spells it, if that differs.</summary>
    private string? Written { get; init; }

    private bool HasEnded => admission.HasLeft;

    /// <summary>Starts the tracking. A process without a store does not pay for it.</summary>
    public static void Track() => isTracked = true;

    public static void Enter(string space, ShardAdmission admission, string? key, string? written = null)
    {
        if (isTracked)
            Ambient.Value = new RequestKey(space, admission, key) { Written = written };
    }

    /// <summary>Within a request, the spelling in its path stands for its key. A handler may restore that spelling,
    /// for example with <c>ToString("N")</c>, because it used to be the key.</summary>
    public static string Resolve(string used) =>
        Current is { Written: { } written, Key: { } own } && written == used ? own : used;

    /// <summary>For work that a request may trigger, but that is no part of it.</summary>
    public static void Clear() => Ambient.Value = null;

    /// <summary>Continues a request in another execution context.</summary>
    public static void Restore(RequestKey? request) => Ambient.Value = request;

    public bool IsIn(ShardContext shard) => shard.Shard == admission.Shard && shard.Namespace == space;

    /// <summary>Explains why this request cannot use <paramref name="other"/>, and what to do instead.</summary>
    public string DescribeForeign(string other) => key is null
        ? $"A request for shard {admission.Shard} of {space} uses the store with the key '{other}', which belongs to"
            + " another shard, so another instance may own it. Reach that key with a ShardCaller."
        : $"A request for the key '{key}' uses the store with the key '{other}', which belongs to another shard, so"
            + $" another instance may own it. Store under the request's key, as in new StateKey(\"{key}\", \"name\"),"
            + " or reach the other key with a ShardCaller.";
}
