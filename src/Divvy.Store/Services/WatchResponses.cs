using Divvy.Consensus.Mvcc.Watching;
using Divvy.Rpc.Etcd;
using Google.Protobuf;

namespace Divvy.Store.Services;

/// <summary>Turns the hub's messages for one stream into etcd's responses. Not thread-safe.</summary>
/// <param name="header">Makes the header for a revision.</param>
/// <param name="fragmentBytes">The size at which a response is cut, for a watcher that has asked for that.</param>
internal sealed class WatchResponses(Func<long, ResponseHeader> header, int fragmentBytes)
{
    /// <summary>When this many messages wait, a watcher gets several revisions in one response, as one that is behind
    /// does from etcd.</summary>
    public const int Backlog = 64;

    /// <summary>Merging never makes a response with more than this.</summary>
    public const int MaxMergedBytes = 32 * 1024;

    private readonly List<WatchResponse> responses = [];

    /// <summary>By watch id, the responses that can take further events.</summary>
    private readonly Dictionary<long, (WatchResponse Response, int Bytes)> open = [];

    /// <summary>The result is valid until the next call.</summary>
    public List<WatchResponse> From(List<WatchMessage> messages)
    {
        responses.Clear();
        foreach (var message in messages)
        {
            if (message is WatchEvents events)
            {
                Add(events, merges: messages.Count >= Backlog && !events.Fragment);
                continue;
            }
            // No event may overtake progress or the end of a watch, whose id can be used again.
            open.Clear();
            responses.Add(ToResponse(message));
        }
        open.Clear();
        return responses;
    }

    private void Add(WatchEvents message, bool merges)
    {
        var (shared, encoded) = SharedEvents.Of(message.Events);
        if (merges && open.TryGetValue(message.WatchId, out var last) && last.Bytes + shared.Size <= MaxMergedBytes)
        {
            last.Response.Header.Revision = message.Revision;
            Append(last.Response, last.Bytes);
            return;
        }
        var response = new WatchResponse
        {
            Header = header(message.Revision),
            WatchId = message.WatchId,
            EncodedEvents = encoded is null ? null : [],
        };
        Append(response, 0);
        if (message.Fragment)
            responses.AddRange(WatchFragments.Cut(response, fragmentBytes));
        else
            responses.Add(response);

        void Append(WatchResponse target, int bytes)
        {
            foreach (var one in shared.Events)
                target.Events.Add(one);
            if (encoded is null)
                target.EncodedEvents = null;
            else
                target.EncodedEvents?.Add(encoded);
            if (merges)
                open[message.WatchId] = (target, bytes + shared.Size);
        }
    }

    /// <summary>Progress is a response with nothing but its header and id.</summary>
    private WatchResponse ToResponse(WatchMessage message) => new()
    {
        Header = header(message.Revision),
        WatchId = message.WatchId,
        Created = message is WatchCreated or WatchRefused,
        Canceled = message is WatchRefused or WatchCanceled or WatchCompacted,
        CancelReason = message is WatchRefused refused ? EtcdErrors.Reason(refused.Reason) : "",
        CompactRevision = message is WatchCompacted compacted ? compacted.CompactedRevision : 0,
    };

    /// <summary>Made once for all watchers that get the same events.</summary>
    private sealed class SharedEvents(Event[] events)
    {
        private byte[]? encoded;

        public Event[] Events => events;

        public int Size { get; } = events.Sum(one => one.CalculateSize());

        /// <summary>The second watcher encodes them for the rest. For a single one, that would only add a copy.
        /// </summary>
        public static (SharedEvents Shared, byte[]? Encoded) Of(EventList list)
        {
            if (list.Encoded is SharedEvents known)
                return (known, known.encoded ??= new WatchResponse { Events = { known.Events } }.ToByteArray());
            var made = new SharedEvents([.. list.Select(change => change.ToEvent())]);
            list.Encoded = made;
            return (made, null);
        }
    }
}
