namespace Divvy.Lab.Benchmarking.Transactions;

/// <summary>What an optimistic transaction is kept from seeing.</summary>
internal enum Isolation
{
    /// <summary>Commits whatever has happened since it read.</summary>
    ReadCommitted,

    /// <summary>Begins again if a key that it read has changed.</summary>
    RepeatableReads,

    /// <summary>Also reads all keys at one revision.</summary>
    Serializable,

    /// <summary>Also compares the keys it writes with that revision.</summary>
    Snapshot,
}
