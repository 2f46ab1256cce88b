using Divvy.Client.AspNetCore;

namespace Divvy.Client.Calls;

/// <summary>Handles one type of call on the owner of the key's shard. A class can implement it for several types, and
/// can also be the shard handler. One object handles all calls concurrently.</summary>
public interface IShardCallHandler<TRequest, TReply>
{
    /// <summary>Handles a call while this instance owns the shard.</summary>
    /// <param name="shard">The shard, the call's key, and the fencing token for external writes.</param>
    /// <param name="request">A copy of the caller's request, or the same object if it is immutable.</param>
    /// <param name="cancellationToken">Cancelled when the deadline passes, the caller cancels or disconnects, or the
    /// shard is lost.</param>
    ValueTask<TReply> HandleAsync(Shard shard, TRequest request, CancellationToken cancellationToken);
}
