using Divvy.Client.Calls;
using Divvy.Entities.Protocol;

namespace Divvy.Entities;

/// <summary>Collects the arguments of a call or message. Only generated code uses it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly struct EntityInvocation
{
    private readonly IShardCallSerializer serializer;
    private readonly Invocation invocation;

    private EntityInvocation(IShardCallSerializer serializer, string method) =>
        (this.serializer, invocation) = (serializer, new() { Method = method });

    public static EntityInvocation Of<T>(EntityRef<T> entity, string method)
        where T : Entity => new(entity.Transport.Serializer, method);

    public static EntityInvocation Of<T>(EntitySender<T> entity, string method)
        where T : Entity => new(entity.Serializer, method);

    public EntityInvocation With<TArgument>(TArgument argument)
    {
        invocation.Arguments.Add(serializer.ToBytes(argument));
        return this;
    }

    public void Send<T>(EntitySender<T> entity)
        where T : Entity => entity.Add(invocation);

    public Task CallAsync<T>(EntityRef<T> entity, bool isReadOnly, CancellationToken cancellationToken)
        where T : Entity => StartAsync(entity, isReadOnly, cancellationToken).AsTask();

    public async Task<TResult> QueryAsync<T, TResult>(
        EntityRef<T> entity, bool isReadOnly, CancellationToken cancellationToken)
        where T : Entity
    {
        var reply = await StartAsync(entity, isReadOnly, cancellationToken).ConfigureAwait(false);
        try
        {
            return reply.HasResult
                ? serializer.Read<TResult>(reply.Result.Span)
                : throw new InvalidDataException("The owner's version of the method returns nothing.");
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            var unreadable = EntityReply.Failed(Outcome.Unreadable, $"The result cannot be read. {failure.Message}");
            throw new EntityException($"{entity}.{invocation.Method}: {unreadable.Error}", unreadable, true);
        }
    }

    private ValueTask<EntityReply> StartAsync<T>(EntityRef<T> entity, bool isReadOnly, CancellationToken cancellation)
        where T : Entity => entity.Transport.CallAsync(
            EntityType.Of<T>().Name, entity.Key, new() { Invocation = invocation }, isReadOnly, entity.IdempotencyKey,
            cancellation);
}
