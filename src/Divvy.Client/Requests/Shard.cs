using Divvy.Client.Hosting;
using Divvy.Client.Overload;
using Divvy.Core.Identity;

namespace Divvy.Client.AspNetCore;

/// <summary>The shard that a request runs in. Declare it as a parameter of an endpoint handler, or of the constructor
/// of a controller or gRPC service. Thread-safe.</summary>
public sealed class Shard
{
    private readonly ShardHost host;
    private readonly ShardAdmission admission;

    internal Shard(ShardHost host, ShardAdmission admission, string? key)
    {
        this.host = host;
        this.admission = admission;
        Key = key;
    }

    /// <summary>The shard.</summary>
    public ShardId Id => admission.Shard;

    /// <summary>The request's key, or null if the request specified only a shard.</summary>
    public string? Key { get; }

    /// <summary>The fencing token. Include it in every write to an external system.</summary>
    public Generation Generation => admission.Generation;

    /// <summary>Cancelled when the shard is about to move to another instance. The move, and every other request for
    /// the shard, waits for this request for up to <see cref="ShardHostOptions.MoveGracePeriod"/>. Divvy closes
    /// WebSockets, event streams and gRPC streams 100 ms later; use that time for a last message.</summary>
    public CancellationToken Leaving => admission.Leaving;

    /// <summary>Cancelled if the shard is lost during the request, or a move stops waiting for it. The response is then
    /// not sent.</summary>
    public CancellationToken OwnershipEnded => admission.OwnershipEnded;

    /// <summary>Whether this instance is a standby that serves a read. Its state was loaded by <c>PrepareAddAsync</c>,
    /// and it must not write.</summary>
    public bool IsReplica => admission.IsReplica;

    /// <summary>The deadline of the call; null for an HTTP request.</summary>
    internal Deadline? Deadline { get; init; }

    /// <summary>Whether it is a call that a host has sent directly. No other caller may supply a checkpoint.</summary>
    internal bool IsOfHost { get; init; }

    /// <summary>Whether it is a call that the former owner has passed on, which cannot stop before it ends.</summary>
    internal bool IsForwarded { get; init; }

    /// <summary>Counts the request as an error, although it has a response.</summary>
    internal void NoteFailure() => admission.NoteFailure();

    public override string ToString() => $"{host.Namespace}/{Id} generation {Generation}";
}
