using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Keeps the records of HTTP requests whose keys are in one shard (E12 in docs/design/entities.md). Each
/// operation is one transaction, and has the same effect if it is repeated. Thread-safe.</summary>
internal sealed class RequestRecords(EntityContext context, OpenShard shard, ShardKeySpace space)
{
    private const int MaxPartBytes = 128 * 1024;

    /// <summary>Each renewal of the lease writes the page again.</summary>
    private const int MaxFirstPageBytes = 512;

    /// <summary>For the other fields of a record.</summary>
    private const int RecordReserve = 256;

    /// <summary>Further pages of a journal are left to expire.</summary>
    private const int MaxDeletedPages = 64;

    private static readonly string journalName = ValueNames.Of("", ValueKind.Step);
    private static readonly string partName = ValueNames.Of("", ValueKind.Body);

    public async Task<EntityReply> HandleAsync(string key, RecordOperation operation, CancellationToken cancellation)
    {
        space.Prepare();
        var change = new RecordChange(key, operation, context.NowMs);
        var reply = await shard.TransactAsync(key, transaction => Apply(change, transaction), cancellation)
            .ConfigureAwait(false);
        foreach (var (expiresMs, bytes) in change.Sizes)
            space.CountRecord(expiresMs, bytes, change.Retention);
        return reply;
    }

    private static EntityReply Found(StoredValue? value) =>
        value is null ? new() : new() { Result = UnsafeByteOperations.UnsafeWrap(value.Memory) };

    private EntityReply Apply(RecordChange change, ShardTransaction transaction) => change.Operation.KindCase switch
    {
        RecordOperation.KindOneofCase.Begin => Begin(change, transaction),
        RecordOperation.KindOneofCase.Update => Update(change, transaction),
        RecordOperation.KindOneofCase.ReadPage =>
            Found(transaction.Find(change.Journal.PageAt(change.Operation.ReadPage))),
        RecordOperation.KindOneofCase.WritePart => WritePart(change, transaction),
        RecordOperation.KindOneofCase.ReadPart => Found(transaction.Find(new(change.Key, partName))),
        _ => EntityReply.Failed(Outcome.Unavailable, "The owner needs an upgrade for this request."),
    };

    private EntityReply Begin(RecordChange change, ShardTransaction transaction)
    {
        var operation = change.Operation;
        var record = change.ReadRecord(transaction);
        if (TryShare(change, transaction, record))
            return new() { IsKeyShared = true };
        // Only new keys are rejected for lack of room. A repeat must always be able to find its record.
        if (record is null && space.RejectRecord() is { } noRoom)
            return noRoom;
        record ??= Create(change);
        // A lease that is too far away was given before the clock was set back.
        var isLeased = record.LeaseMs > change.NowMs && record.LeaseMs < change.After(2 * RecordOperation.Lease);
        var isFree = record.Response is null && !isLeased && record.Attempt != operation.Attempt;
        if (isFree && record.Fingerprint == operation.Begin.Fingerprint)
        {
            record.Attempt = operation.Attempt;
            record.LeaseMs = change.After(RecordOperation.Lease);
            record.Updates = 0;
            change.Set(transaction, change.RecordKey, new(record.ToByteArray(), record.EndsMs));
        }

        var isOwn = record.Attempt == operation.Attempt;
        var reply = Found(isOwn ? transaction.Find(change.Journal.PageAt(0)) : null);
        var valueBytes = Math.Min(context.Store.MaxValueBytes, context.Transport.MaxMessageBytes / 2);
        reply.MaxPartBytes = Math.Clamp(valueBytes - RecordReserve, 1, MaxPartBytes);
        reply.Record = record;
        reply.Era = shard.Era;
        reply.HasOlderCallers = context.Transport.OlderInstances.MayGuessCallers;
        return reply;
    }

    /// <summary>Whether the request needs a key of its own. A mark outlives the record there, so that a repeat is sent
    /// there too, even if this key has become free.</summary>
    private static bool TryShare(RecordChange change, ShardTransaction transaction, RequestRecord? record)
    {
        var fingerprint = change.Operation.Begin.Fingerprint;
        var mark = new StateKey(change.Key, partName);
        if (!CallerFingerprint.HasDetails(fingerprint))
            return false;
        var isShared = record is null
            ? transaction.Contains(mark)
            : CallerFingerprint.AreUnrelated(record.Fingerprint, fingerprint);
        if (!isShared)
            return false;
        var life = RecordOperation.UnfinishedLife(change.Retention) + change.Retention + EntityOptions.ReceiptMargin;
        change.Set(transaction, mark, new([], change.After(life)));
        return true;
    }

    private RequestRecord Create(RecordChange change)
    {
        var record = change.Operation.Begin.Clone();
        record.EndsMs = change.After(RecordOperation.UnfinishedLife(change.Retention));
        // A caller of an earlier version recognizes its own record by the identifier that it has sent.
        if (record.Creator == 0)
            return record;
        var key = $"{context.Transport.Namespace}/{change.Key}/{record.Fingerprint.ToBase64()}";
        record.Id = Causes.OfKey(key, change.NowMs, change.Retention, context.Options);
        return record;
    }

    private EntityReply Update(RecordChange change, ShardTransaction transaction)
    {
        var update = change.Operation.Update;
        var record = change.ReadRecord(transaction);
        // The next two cases are retries of an update whose reply was lost. They must succeed, although that update has
        // removed the attempt from the record.
        if (record is null && update.Forget)
            return new();
        if (record is { Attempt: 0, Response: { } stored } && stored.Equals(update.Response))
            return new();
        // This fences a superseded attempt: it cannot store an intent, so it sends no further call.
        if (record?.Attempt != change.Operation.Attempt)
            return EntityReply.Unknown("A repeat of the request has taken over, or the record has expired.");
        // An update that arrives after a later one must not put back an older page of the journal.
        if (record.Response is not null || update.Number <= record.Updates)
            return new();
        if (update.Forget || update.Response is not null)
        {
            Finish(change, transaction, record);
            return new();
        }

        record.Updates = update.Number;
        record.LeaseMs = update.Release ? 0 : change.After(RecordOperation.Lease);
        if (update.HasPage)
            StorePage(change, transaction, record);
        if (update.Renews)
            Renew(change, transaction, record);
        change.Set(transaction, change.RecordKey, new(record.ToByteArray(), record.EndsMs));
        return new();
    }

    /// <summary>A short journal stays in the record, which saves creating and deleting a value.</summary>
    private void StorePage(RecordChange change, ShardTransaction transaction, RequestRecord record)
    {
        var update = change.Operation.Update;
        var key = change.Journal.PageAt(update.PageIndex);
        var isFirst = update.PageIndex == 0;
        var fits = update.Page.Length <= Math.Min(MaxFirstPageBytes, context.Store.MaxValueBytes - RecordReserve);
        if (isFirst && fits && CallerFingerprint.HasDetails(record.Fingerprint) && !transaction.Contains(key))
        {
            record.FirstPage = update.Page;
            return;
        }

        if (isFirst)
            record.ClearFirstPage();
        change.Set(transaction, key, new(update.Page.ToByteArray(), record.EndsMs));
    }

    private static void Renew(RecordChange change, ShardTransaction transaction, RequestRecord record)
    {
        if (transaction.Contains(change.Journal.PageAt(MaxDeletedPages)))
            return;
        record.EndsMs = Math.Max(record.EndsMs, change.After(RecordOperation.UnfinishedLife(change.Retention)));
        for (var index = 0; index < MaxDeletedPages; index++)
        {
            var key = change.Journal.PageAt(index);
            if (transaction.Find(key) is { } page)
                change.Set(transaction, key, page.ExpiringAt(record.EndsMs));
            else if (index > 0)
                break;
        }
    }

    private static void Finish(RecordChange change, ShardTransaction transaction, RequestRecord record)
    {
        for (var index = 0; index < MaxDeletedPages; index++)
        {
            var page = change.Journal.PageAt(index);
            if (transaction.Contains(page))
                change.Set(transaction, page, null);
            else if (index > 0)
                break;
        }

        if (change.Operation.Update.Response is not { } response)
        {
            change.Set(transaction, change.RecordKey, null);
            return;
        }

        // Only the keys of a response's parts need the attempt.
        var finished = new RequestRecord { Fingerprint = record.Fingerprint, Response = response, User = record.User };
        finished.Address = record.Address;
        finished.Attempt = response.Parts > 0 ? record.Attempt : 0;
        change.Set(transaction, change.RecordKey, new(finished.ToByteArray(), change.After(change.Retention)));
    }

    private EntityReply WritePart(RecordChange change, ShardTransaction transaction)
    {
        if (space.RejectRecord() is { } noRoom)
            return noRoom;
        // The record is written after its parts, and must not outlive them.
        var expiresMs = change.After(change.Retention + EntityOptions.ReceiptMargin);
        change.Set(transaction, new(change.Key, partName), new(change.Operation.WritePart.ToByteArray(), expiresMs));
        return new();
    }

    /// <summary>One operation, and the sizes of the values that it stores and replaces.</summary>
    private sealed record RecordChange(string Key, RecordOperation Operation, long NowMs)
    {
        public List<(long ExpiresMs, int Bytes)> Sizes { get; } = [];

        public StateKey RecordKey => new(Key, ValueNames.Record);

        public StoredJournal Journal => new(Key, journalName);

        public TimeSpan Retention => TimeSpan.FromMilliseconds(Operation.RetentionMs);

        public long After(TimeSpan span) => NowMs + (long)span.TotalMilliseconds;

        public RequestRecord? ReadRecord(ShardTransaction transaction) =>
            transaction.Find(RecordKey) is { } stored ? RequestRecord.Parser.ParseFrom(stored.Memory.Span) : null;

        public void Set(ShardTransaction transaction, StateKey key, StoredValue? value)
        {
            if (transaction.Find(key) is { } former)
                Sizes.Add((former.ExpiresMs, -SpaceUse.RoomOf(key, former)));
            if (value is null)
            {
                transaction.Remove(key);
                return;
            }

            transaction.Store(key, value);
            Sizes.Add((value.ExpiresMs, SpaceUse.RoomOf(key, value)));
        }
    }
}
