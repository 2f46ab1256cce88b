using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities;

/// <summary>Keeps the writes of a <c>RequireShard</c> endpoint to the <see cref="ShardStore"/> from being repeated.
/// </summary>
/// <remarks>A write cannot be replayed like a call. So each transaction also stores a receipt under the request's key,
/// and a repeat that finds it does not run the endpoint. The receipt is deleted once the request's record has the
/// response. Where no record can be relied on, the receipt gets the response instead.</remarks>
internal sealed class StoreReceipt(ShardStore store, OpenShards shards, RequestKey request, string key)
{
    private StateKey name;
    private StoredResponse receipt = null!;
    private long expiresMs;
    private bool hasTriedToWrite;

    /// <summary>What is stored with the receipt, so that a repeat finds it; null: a record does that.</summary>
    private (StateKey Name, byte[] Bytes)? callerNote;

    /// <summary>Whether the writes of the current flow of control are the handler's.</summary>
    public bool IsTracking { get; set; }

    /// <summary>Null: the request does not run in a shard with a store.</summary>
    public static StoreReceipt? For(HttpContext context)
    {
        if (RequestKey.Current is not { Key: { } key } request
            || context.RequestServices.GetKeyedService<ShardStore>(request.Namespace) is not { } store)
            return null;
        return new(store, context.RequestServices.GetRequiredKeyedService<OpenShards>(request.Namespace), request, key);
    }

    /// <summary>Adds the receipt to the transactions of the current flow of control.</summary>
    public void Enter() => ShardStore.AfterChanges(transaction =>
    {
        // Not in the handler of a call that the endpoint makes within this process.
        if (!IsTracking || RequestKey.Current != request)
            return;
        request.OwnershipEnded.ThrowIfCancellationRequested();
        hasTriedToWrite = true;
        Store(transaction, new(receipt.ToByteArray(), expiresMs));
    });

    /// <summary>For a request without a record: compares its caller with that of an equal earlier request, and gives it
    /// that one's name (E30).</summary>
    /// <returns>Null: the request is not rejected.</returns>
    public async Task<RepeatResponse?> FindCallerAsync(RecordSearch search)
    {
        var noteName = NameOf(search.OwnName.Record);
        var note = await store.TransactAsync(key, transaction =>
        {
            // An equal request without this note has another identity, which the former names do not show.
            var earlier = Read(transaction, NameOf(search.Name.Record));
            var isTaken = earlier is { HasCallerNote: true } && earlier.RequestHash == search.Fingerprint;
            var record = isTaken ? ValueNames.Digest(search.OwnName.Record) : search.Name.Record;
            return Read(transaction, noteName) ?? new() { RequestHash = search.Detailed, Record = record };
        }).ConfigureAwait(false);
        callerNote = (noteName, note.ToByteArray());
        search.Name = new(note.Record, search.Name.Former) { AtEntity = search.Name.AtEntity };
        return search.Compare(note.RequestHash);
    }

    /// <summary>Finds what an earlier attempt has left; null: none has written.</summary>
    /// <param name="search">Has named the request.</param>
    /// <param name="home">The namespace of its record.</param>
    public Task<StoredResponse?> FindAsync(RecordSearch search, EntityTransport home)
    {
        var request = search.Name;
        receipt = new() { RequestHash = search.Fingerprint, Record = request.Scoped, User = search.User };
        receipt.Address = search.Address;
        receipt.HasCallerNote = callerNote is not null;
        var life = RecordOperation.UnfinishedLife(home.Options.IdempotencyRetention);
        expiresMs = (shards.Time.GetUtcNow() + life).ToUnixTimeMilliseconds();
        var own = NameOf(request.Record);
        var former = NameOf(ValueNames.Digest(request.Former));
        // A transaction, because it waits for the writes in flight.
        return store.TransactAsync(key, transaction =>
        {
            var shared = Read(transaction, former);
            var isOfAnotherCaller = shared is { Record: not "" } && shared.Record != request.Scoped;
            name = home.OlderInstances.MayBePresent && !isOfAnotherCaller ? former : own;
            return Read(transaction, own)
                ?? Read(transaction, NameOf(request.Scoped))
                ?? (isOfAnotherCaller ? null : shared);
        });
    }

    /// <summary>Whether a write of this attempt is stored, or may be.</summary>
    public async Task<bool> HasWrittenAsync()
    {
        try
        {
            return hasTriedToWrite
                && await store.TransactAsync(key, transaction => transaction.Contains(name)).ConfigureAwait(false);
        }
        catch (ShardStoreException)
        {
            return true;
        }
    }

    /// <summary>Adds the response to the receipt, if it fits into a value.</summary>
    public Task KeepAsync(StoredResponse? response, TimeSpan retention)
    {
        var full = new StoredResponse(response ?? new()) { RequestHash = receipt.RequestHash, Record = receipt.Record };
        full.HasCallerNote = receipt.HasCallerNote;
        full.User = receipt.User;
        full.Address = receipt.Address;
        var kept = full.CalculateSize() <= shards.Options.MaxValueBytes ? full : receipt;
        var value = new StoredValue(kept.ToByteArray(), (shards.Time.GetUtcNow() + retention).ToUnixTimeMilliseconds());
        return store.TransactAsync(key, transaction =>
        {
            Store(transaction, value);
            return true;
        });
    }

    public Task DeleteAsync() =>
        hasTriedToWrite ? store.TransactAsync(key, transaction => transaction.Remove(name)) : Task.CompletedTask;

    private static StoredResponse? Read(ShardTransaction transaction, StateKey name) =>
        transaction.Find(name) is { } stored ? StoredResponse.Parser.ParseFrom(stored.Memory.Span) : null;

    private void Store(ShardTransaction transaction, StoredValue value)
    {
        transaction.Store(name, value);
        if (callerNote is { } note)
            transaction.Store(note.Name, new(note.Bytes, value.ExpiresMs));
    }

    private StateKey NameOf(string digest) => new(key, ValueNames.Of(type: "", ValueKind.Once, digest));
}
