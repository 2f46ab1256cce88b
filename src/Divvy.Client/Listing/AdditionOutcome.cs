namespace Divvy.Client.Listing;

/// <summary>The result of adding a shard.</summary>
public enum AdditionOutcome
{
    Added,

    /// <summary>The shard already exists and is unchanged.</summary>
    Exists,

    /// <summary>The shard is finished. Its name cannot be reused until it is forgotten.</summary>
    Finished,
}
