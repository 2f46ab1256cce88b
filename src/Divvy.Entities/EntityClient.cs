using System.Runtime.CompilerServices;
using Divvy.Entities.Protocol;
using Divvy.Records;

namespace Divvy.Entities;

/// <summary>Reaches the entities of a namespace, whichever instance owns them. A thread-safe singleton.</summary>
public sealed class EntityClient
{
    internal EntityClient(EntityTransport transport) => Transport = transport;

    internal EntityTransport Transport { get; }

    /// <summary>Identifies the current HTTP request if its endpoint has <c>WithIdempotencyKey</c> and it has such a
    /// key. It is the same when the request runs again, so pass it to other systems as their idempotency key. Otherwise
    /// it is null.</summary>
    public Guid? RequestId => KeyedRequest.Current?.Id;

    /// <summary>Creates an identifier, for example the key of a new entity. In a turn, and in an HTTP request with an
    /// idempotency key, each run gets the same identifiers in the same order. Elsewhere it is random.</summary>
    public Guid NewId() => EntityTurn.Current is { IsRunning: true } turn
        ? turn.NewId()
        : KeyedRequest.Current?.NewId() ?? Guid.NewGuid();

    /// <summary>Gets a reference to an entity. Every key has one; it needs no creation.</summary>
    /// <param name="key">Case-sensitive, and at most 1,024 bytes as UTF-8.</param>
    public EntityRef<T> Get<T>(string key)
        where T : Entity => new(Transport, EntityType.CheckKey(key));

    /// <summary>Lists the keys of the entities of a class that have a stored state. It reads all values of the
    /// namespace, and may or may not see concurrent changes.</summary>
    /// <exception cref="EntityException">An owner did not respond.</exception>
    public async IAsyncEnumerable<string> ListAsync<T>(
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
        where T : Entity
    {
        var (type, from) = (EntityType.Of<T>().Name, "");
        do
        {
            var page = await Transport.ListAsync(type, from, cancellationToken).ConfigureAwait(false);
            if (!page.IsDone)
                throw new EntityException($"Listing {type}: {page.Error}", page, mayHaveRun: false);
            foreach (var key in page.Keys)
                yield return key;
            from = page.Next;
        }
        while (from.Length > 0);
    }

    /// <summary>Gets how far a projection has copied the existing entities.</summary>
    /// <exception cref="EntityException">There is no such projection, or an owner did not respond.</exception>
    public Task<ProjectionStatus> GetProjectionStatusAsync(
        string name, CancellationToken cancellationToken = default) =>
        AskAboutProjectionAsync(new() { Projection = name }, cancellationToken);

    /// <summary>Has a projection copy all entities again, for example after its mapping has changed. It begins within
    /// ten seconds, and the target stays usable meanwhile.</summary>
    /// <exception cref="EntityException">There is no such projection, or an owner did not respond.</exception>
    public Task RebuildProjectionAsync(string name, CancellationToken cancellationToken = default) =>
        AskAboutProjectionAsync(new() { Projection = name, Rebuild = true }, cancellationToken);

    private async Task<ProjectionStatus> AskAboutProjectionAsync(
        FillOperation operation, CancellationToken cancellation)
    {
        var reply = await Transport.SendAsync(FillRecord.Key, new() { Fill = operation }, cancellation)
            .ConfigureAwait(false);
        return reply.IsDone
            ? new(reply.Fill.Progress, reply.Fill.IsFilled)
            : throw new EntityException($"The projection {operation.Projection}: {reply.Cause}", reply, false);
    }
}
