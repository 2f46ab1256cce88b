using Divvy.Core.Hosting;
using Divvy.Core.Identity;

namespace Divvy.Client.Hosting;

/// <summary>An entry in an instance's ownership journal. Times are wall-clock times that are safe for external checks:
/// <see cref="JournalEvent.Activated"/> is no later than the first request that can be served, and events that end
/// ownership are no earlier than the last.</summary>
/// <param name="Event">What happened.</param>
/// <param name="Namespace">The sharded service.</param>
/// <param name="Session">The owner's session.</param>
/// <param name="Shard">The shard.</param>
/// <param name="Generation">The fencing token.</param>
/// <param name="UnixNanoseconds">When the event took effect. For a lost lease, this is the session's deadline.</param>
/// <param name="NoticedUnixNanoseconds">When the process detected the event. This is later for a lost lease if the
/// process was paused.</param>
public sealed record OwnershipEvent(
    JournalEvent Event,
    string Namespace,
    SessionRef Session,
    ShardId Shard,
    Generation Generation,
    long UnixNanoseconds,
    long NoticedUnixNanoseconds);
