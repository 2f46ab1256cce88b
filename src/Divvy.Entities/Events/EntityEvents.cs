using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;

namespace Divvy.Entities.Events;

/// <summary>Subscribes to events. Only generated code uses it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EntityEvents
{
    public static async IAsyncEnumerable<EntityEvent<TEvent>> ReadAsync<T, TEvent>(
        EntityRef<T> entity, long? after, [EnumeratorCancellation] CancellationToken cancellationToken)
        where T : class, IEntityContract
    {
        ArgumentOutOfRangeException.ThrowIfNegative(after ?? 0, nameof(after));
        using var scope = new WaitScope(entity.Transport, cancellationToken);
        var pages = FeedOf(entity).ReadAsync(after, scope.Token).GetAsyncEnumerator(scope.Token);
        await using var disposal = pages.ConfigureAwait(false);
        while (await scope.AwaitAsync(pages.MoveNextAsync()).ConfigureAwait(false))
        {
            var page = pages.Current;
            var sequence = page.After;
            if (page.IsGap)
                throw new EventGapException($"{entity} can continue only after the event {sequence}.", sequence);
            foreach (var value in page.Events)
                yield return new(++sequence, entity.Transport.Serializer.Read<TEvent>(value.Span));
        }
    }

    public static IResult ToStream<T>(EntityRef<T> entity)
        where T : class, IEntityContract => new EventStreamResult(
            FeedOf(entity).ReadAsync, entity.Transport.Serializer, entity.Transport.Time)
        {
            EventType = EntityType.Of<T>().EventType,
        };

    private static EventFeed FeedOf<T>(EntityRef<T> entity)
        where T : class, IEntityContract
    {
        EntityCallContext.RejectOutsideOfTurn(entity.Context, "Subscribing to events");
        return new(entity.Transport, EntityType.Of<T>().Name, entity.Key) { Class = EntityType.Of<T>() };
    }
}
