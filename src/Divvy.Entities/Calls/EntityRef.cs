using Divvy.Entities.Protocol;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>A reference to an entity. It has an asynchronous method for each public method of <typeparamref name="T"/>,
/// which throws <see cref="EntityException"/> on failure. Immutable.</summary>
public sealed class EntityRef<T>
    where T : class, IEntityContract
{
    internal EntityRef(EntityTransport transport, string key, string? idempotencyKey = null) =>
        (Transport, Key, IdempotencyKey) = (transport, key, idempotencyKey);

    public string Key { get; }

    internal EntityTransport Transport { get; }

    internal string? IdempotencyKey { get; }

    /// <summary>Null: its calls have the context of the turn or effect that makes them.</summary>
    internal CallerContext? Context { get; init; }

    /// <inheritdoc cref="EntityCallContext.Credentials"/>
    internal ulong Credentials { get; init; }

    /// <summary>A reference for a call that you may repeat. Within <see cref="EntityOptions.IdempotencyRetention"/> it
    /// takes effect once, and returns the first result. For the <c>Idempotency-Key</c> header of HTTP, call
    /// <c>WithIdempotencyKey</c> on the endpoint.</summary>
    public EntityRef<T> WithIdempotencyKey(string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        return new(Transport, Key, key) { Context = Context, Credentials = Credentials };
    }

    /// <summary>Waits until all projections of the class have the changes that this entity has made so far. Call it
    /// between a write and a query that must show it.</summary>
    /// <exception cref="EntityException">A projection has not caught up within
    /// <see cref="EntityOptions.TurnTimeout"/>. The write stays, and is projected later.</exception>
    public async Task WaitForProjectionsAsync(CancellationToken cancellationToken = default)
    {
        var request = new EntityRequest { Type = EntityType.Of<T>().Name, AwaitProjections = true };
        var reply = await OutgoingCall.Of(Transport, Key, request).SendAsync(cancellationToken).ConfigureAwait(false);
        if (!reply.IsDone)
            throw new EntityException($"{this}: {reply.Cause}", reply, mayHaveRun: true);
    }

    public override string ToString() => $"{EntityType.Of<T>().Name}/{Key}";
}
