namespace Divvy.Client.Storage;

/// <summary>A key whose values are in memory or are being loaded, or one page of a collection. Guarded by its
/// shard's lock.</summary>
internal sealed class CachedKey(StateKey part)
{
    private NamedValues values;

    /// <inheritdoc cref="KeyCache.PartOf"/>
    public StateKey Part => part;

    public string Key => part.Key;

    public ref NamedValues Values => ref values;

    /// <summary>What its stored values count towards the budget.</summary>
    public long Bytes { get; set; }

    /// <summary>The operations and watches that need it in memory.</summary>
    public int Users { get; set; }

    /// <summary>It was used since eviction last looked at it.</summary>
    public bool IsReferenced { get; set; }

    /// <summary>Completes with the load's failure, if any; null: it is loaded.</summary>
    public TaskCompletionSource<Exception?>? Loading { get; set; }

    /// <summary>The last batch that changes it.</summary>
    public Task? Written { get; set; }

    /// <summary>Loading it again would give what memory has.</summary>
    public bool IsIdle => Users == 0 && Written?.IsCompleted != false;
}
