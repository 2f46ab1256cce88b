using Divvy.Core.Identity;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Hosting;

/// <summary>What a host needs from its namespace's ShardStore, which is in a higher layer. No member may block.
/// </summary>
internal interface IHostStore
{
    /// <summary>Whether the servers' store has the values, and not a database.</summary>
    bool IsInServers { get; }

    /// <summary>Why the store cannot use its database; null: it can, or there is none.</summary>
    string? DatabaseProblem { get; }

    /// <summary>Why this instance, unlike others, cannot use the database; null: that is not so.</summary>
    string? DatabaseRejection { get; }

    /// <summary>Whether the session has yet to compare its build with the stored shapes.</summary>
    bool AwaitsShapes { get; }

    /// <summary>Why this instance's build must not read the stored values; null: it is not rejected.</summary>
    string? ShapeRejection { get; }

    /// <summary>That rejection in the form in which the servers get it; empty: there is none.</summary>
    string ShapeReport { get; }

    /// <summary>Whether some writes have not ended. A pause is confirmed after them.</summary>
    bool HasWritesInFlight { get; }

    /// <summary>Returns whether a key of a shard that is served here has stored values.</summary>
    ValueTask<bool> HasValuesAsync(string key);

    /// <summary>Returns the size of the values of each shard that is served here.</summary>
    IEnumerable<(ShardId Shard, long Bytes)> ListStoredBytes();

    /// <summary>Takes the note that a shard's former owner has left for the store.</summary>
    void ReceiveNote(ShardId shard, byte[] note);

    /// <summary>Tells the store that a session has begun or was resumed.</summary>
    void NoteRegistered();

    /// <summary>Returns the store's next report for operators.</summary>
    StoreReport TakeReport();
}
