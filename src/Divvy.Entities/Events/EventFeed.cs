using System.Runtime.CompilerServices;
using Divvy.Client.Shapes;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats.Shapes;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Follows an entity's events from any process (E10 in docs/design/entities.md). It polls whoever owns the
/// entity, so it outlasts moves and crashes.</summary>
internal sealed record EventFeed(EntityTransport Transport, string Type, string Key)
{
    /// <summary>The subscriber's class or contract, into whose form the events are translated.</summary>
    public EntityType? Class { get; init; }

    /// <summary>Yields a page for each poll, which can be empty. The first comes at once if it starts now.</summary>
    /// <param name="after">Null: from now on.</param>
    /// <param name="cancellationToken">Ends it.</param>
    public async IAsyncEnumerable<Page> ReadAsync(
        long? after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var failures = 0;
        var stamp = 0L;
        while (true)
        {
            var reply = await PollAsync(after ?? -1, stamp, cancellationToken).ConfigureAwait(false);
            if (reply.IsFault)
            {
                var message = LogText.Escape($"The events of {Type}/{Key}: {reply.Error}");
                throw new EntityException(message, reply, mayHaveRun: false);
            }
            if (!reply.IsDone || await TranslateAsync(reply, cancellationToken).ConfigureAwait(false) is not { } events)
            {
                await Transport.PauseAsync(++failures, cancellationToken).ConfigureAwait(false);
                continue;
            }

            var before = reply.Sequence - reply.Events.Count;
            var expected = after == 0 ? reply.EventOrigin : after ?? before;
            yield return new(before, before != expected || reply.IsEventReplaced, events);
            after = reply.Sequence;
            stamp = reply.EventStamp;
            failures = 0;
            await Task.Delay(TimeSpan.FromMilliseconds(reply.PauseMs), Transport.Time, cancellationToken)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Null: the owner has not responded with the record of shapes.</summary>
    private async ValueTask<IReadOnlyList<ByteString>?> TranslateAsync(EntityReply reply, CancellationToken token)
    {
        if (reply.Events.Count == 0 || Class?.EventType is not { } type || !CallShapes.IsShaped(type))
            return reply.Events;
        try
        {
            var codec = await Transport.Shapes.FindAsync(Class, Key, reply.Shapes, token).ConfigureAwait(false);
            Transport.Shapes.Check(codec, PlaceKind.Events, Class, "");
            return codec.Needs(type, Translation.Read)
                ? [.. reply.Events.Select(value => codec.Translate(value, type, Translation.Read))]
                : reply.Events;
        }
        catch (EntityException failure) when (!failure.Reply.IsFault)
        {
            return null;
        }
    }

    private ValueTask<EntityReply> PollAsync(long after, long stamp, CancellationToken cancellation)
    {
        if (EntityTurn.Current is null && !KeyedRequest.IsInHandler)
            return SendAsync(0, cancellation);
        var poll = OutgoingCall.Of(Transport, Key, new() { Type = Type, EventsAfter = after });
        return (poll with { Operation = SendAsync }).SendAsync(cancellation);

        ValueTask<EntityReply> SendAsync(long _, CancellationToken token) =>
            new(Transport.PollAsync(Type, Key, after, stamp).WaitAsync(token));
    }

    /// <summary>Consecutive events.</summary>
    /// <param name="After">The sequence number before the first.</param>
    /// <param name="IsGap">That is not the last event that the subscriber has.</param>
    /// <param name="Events">The events.</param>
    public readonly record struct Page(long After, bool IsGap, IReadOnlyList<ByteString> Events);
}
