namespace Divvy.Entities;

/// <summary>A reference to an entity. It has an asynchronous method for each public method of <typeparamref name="T"/>,
/// which throws <see cref="EntityException"/> on failure. Immutable.</summary>
public sealed class EntityRef<T>
    where T : Entity
{
    internal EntityRef(EntityTransport transport, string key, string? idempotencyKey = null) =>
        (Transport, Key, IdempotencyKey) = (transport, key, idempotencyKey);

    public string Key { get; }

    internal EntityTransport Transport { get; }

    internal string? IdempotencyKey { get; }

    /// <summary>A reference for a call that you may repeat. Within <see cref="EntityOptions.IdempotencyRetention"/> it
    /// takes effect once, and returns the first result. For the <c>Idempotency-Key</c> header of HTTP, call
    /// <c>WithIdempotencyKey</c> on the endpoint.</summary>
    public EntityRef<T> WithIdempotencyKey(string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        return new(Transport, Key, key);
    }

    public override string ToString() => $"{EntityType.Of<T>().Name}/{Key}";
}
