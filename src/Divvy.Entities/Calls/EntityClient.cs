using System.Runtime.CompilerServices;
using System.Security.Claims;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>Reaches the entities of a namespace, whichever instance owns them. A thread-safe singleton.</summary>
public sealed class EntityClient
{
    private const int MaxPageSize = 1000;

    /// <summary>Null: calls have the context of the turn or effect that makes them.</summary>
    private readonly CallerContext? context;

    internal EntityClient(EntityTransport transport, CallerContext? context = null)
    {
        Transport = transport;
        this.context = context;
    }

    internal EntityTransport Transport { get; }

    /// <inheritdoc cref="EntityCallContext.Credentials"/>
    private ulong Credentials { get; init; }

    /// <summary>Identifies the current HTTP request if its endpoint has <c>WithIdempotencyKey</c> and it has such a
    /// key. It is the same when the request runs again, so pass it to other systems as their idempotency key. Otherwise
    /// it is null.</summary>
    /// <exception cref="InvalidOperationException">The endpoint has <c>WithIdempotencyKeyAt</c>.</exception>
    public Guid? RequestId => KeyedRequest.FindSourceOf(nameof(RequestId))?.UseId();

    /// <summary>Creates an identifier, for example the key of a new entity. In a turn, and in an HTTP request with an
    /// idempotency key, each run gets the same identifiers in the same order. Elsewhere it is random.</summary>
    /// <exception cref="InvalidOperationException">The endpoint has <c>WithIdempotencyKeyAt</c>.</exception>
    public Guid NewId()
    {
        if (EntityTurn.Current is { IsRunning: true } turn)
            return turn.NewId();
        return KeyedRequest.FindSourceOf(nameof(NewId))?.NewId() ?? Guid.NewGuid();
    }

    /// <summary>Gets a reference to an entity. Every key has one; it needs no creation.</summary>
    /// <param name="key">Case-sensitive, and at most 1,024 bytes as UTF-8.</param>
    public EntityRef<T> Get<T>(string key)
        where T : class, IEntityContract =>
        new(Transport, EntityType.Of<T>().CheckKey(key)) { Context = context, Credentials = Credentials };

    /// <summary>Gets a reference to the entity whose key is an identifier in lower case with hyphens.</summary>
    public EntityRef<T> Get<T>(Guid key)
        where T : class, IEntityContract => Get<T>(KeyText.Of(key));

    /// <summary>Gets a reference to the entity whose key is a number in decimal digits.</summary>
    public EntityRef<T> Get<T>(long key)
        where T : class, IEntityContract => Get<T>(KeyText.Of(key));

    /// <summary>A client whose calls have the tenant and the user of an authenticated caller, such as
    /// <c>HttpContext.User</c>. See <see cref="EntityCallContext.Of"/>.</summary>
    /// <exception cref="ArgumentException">The claims are too long.</exception>
    public EntityClient For(ClaimsPrincipal user) => For(EntityCallContext.Of(user));

    /// <summary>A client whose calls have a context. Their idempotency keys belong to its tenant and user.</summary>
    /// <exception cref="ArgumentException">The context is too large.</exception>
    public EntityClient For(EntityCallContext callContext)
    {
        ArgumentNullException.ThrowIfNull(callContext);
        var message = callContext.ToMessage();
        return message.CalculateSize() is var size && size <= EntityCallContext.MaxBytes
            ? new(Transport, message) { Credentials = callContext.Credentials }
            : throw new ArgumentException(
                $"The context has {size} bytes; the limit is {EntityCallContext.MaxBytes}.", nameof(callContext));
    }

    /// <summary>Whether an entity has a stored state, which it also gets with its first item. It runs no method and no
    /// filter, and creates nothing.</summary>
    /// <exception cref="EntityException">The owner did not respond.</exception>
    public async Task<bool> ExistsAsync<T>(EntityRef<T> entity, CancellationToken cancellationToken = default)
        where T : class, IEntityContract
    {
        ArgumentNullException.ThrowIfNull(entity);
        EntityCallContext.RejectOutsideOfTurn(entity.Context ?? context, nameof(ExistsAsync));
        var request = new EntityRequest { Type = EntityType.Of<T>().Name, Exists = true };
        var reply = await OutgoingCall.Of(entity.Transport, entity.Key, request).SendAsync(cancellationToken)
            .ConfigureAwait(false);
        return reply.IsDone ? reply.Exists : throw new EntityException($"{entity}: {reply.Cause}", reply, false);
    }

    /// <summary>Lists the keys of the entities of a class that exist. It may or may not see concurrent changes.
    /// </summary>
    /// <exception cref="EntityException">An owner did not respond.</exception>
    public async IAsyncEnumerable<string> ListAsync<T>(
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
        where T : class, IEntityContract
    {
        var from = "";
        do
        {
            var page = await ReadKeysAsync<T>(from, MaxPageSize, cancellationToken).ConfigureAwait(false);
            foreach (var key in page.Keys)
                yield return key;
            from = page.Next;
        }
        while (from.Length > 0);
    }

    /// <summary>Gets one page of what <see cref="ListAsync"/> lists. A cursor stays valid, in any process.</summary>
    /// <param name="cursor">The <see cref="EntityPage.Next"/> of a page. Default: the first page.</param>
    /// <param name="size">How many keys the page has unless it is the last, from 1 to 1,000.</param>
    /// <param name="cancellationToken">Stops the wait.</param>
    /// <exception cref="ArgumentException">The cursor or the size is invalid.</exception>
    /// <exception cref="EntityException">An owner did not respond.</exception>
    public async Task<EntityPage> ListPageAsync<T>(
        string? cursor = null, int size = 100, CancellationToken cancellationToken = default)
        where T : class, IEntityContract
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(size, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(size, MaxPageSize);
        List<string> keys = [];
        do
        {
            var page = await ReadKeysAsync<T>(cursor ?? "", size - keys.Count, cancellationToken).ConfigureAwait(false);
            keys.AddRange(page.Keys);
            cursor = page.Next is "" ? null : page.Next;
        }
        while (cursor is not null && keys.Count < size);
        return new(keys, cursor);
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

    /// <summary>Gets a partition of a source that the namespace reads with <c>AddSourceToEntities</c>.</summary>
    /// <exception cref="ArgumentException">A name is invalid.</exception>
    public SourcePartition GetPartition(string source, string partition)
    {
        EntityCallContext.RejectOutsideOfTurn(context, "A partition");
        return new(Transport, source, partition);
    }

    /// <summary>Begins a batch of records, for a reader that has its own assignment and checkpoints.</summary>
    /// <param name="source">Identifies one ordered log. Entities ignore a record unless its position is higher than
    /// their last one from this source. So it must differ for each partition, for a log that was created again, and
    /// for a deliberate replay.</param>
    /// <exception cref="ArgumentException">The source is empty, or is no valid key.</exception>
    public EntityBatch<T> CreateBatch<T>(string source)
        where T : class, IEntityContract
    {
        EntityCallContext.RejectOutsideOfTurn(context, "A batch of records");
        ArgumentException.ThrowIfNullOrEmpty(source);
        ShardTransaction.CheckText(source);
        return new(Transport, source);
    }

    private async Task<EntityReply> ReadKeysAsync<T>(string from, int limit, CancellationToken cancellation)
        where T : class, IEntityContract
    {
        EntityCallContext.RejectOutsideOfTurn(context, "Listing");
        var type = EntityType.Of<T>().Name;
        var request = new EntityRequest { Type = type, ListFrom = from, ListLimit = limit };
        var listing = OutgoingCall.Of(Transport, "", request) with
        {
            Operation = (_, token) => new(Transport.ListAsync(request, token)),
        };
        var page = await listing.SendAsync(cancellation).ConfigureAwait(false);
        return page.IsDone ? page : throw new EntityException($"Listing {type}: {page.Error}", page, mayHaveRun: false);
    }

    private async Task<ProjectionStatus> AskAboutProjectionAsync(
        FillOperation operation, CancellationToken cancellation)
    {
        var call = OutgoingCall.Of(Transport, FillRecord.Key, new() { Fill = operation }, !operation.Rebuild);
        var reply = await call.SendAsync(cancellation).ConfigureAwait(false);
        return reply.IsDone
            ? new(reply.Fill.Progress, reply.Fill.IsFilled)
            : throw new EntityException($"The projection {operation.Projection}: {reply.Cause}", reply, false);
    }
}
