using System.Text;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Reads and writes the record of an HTTP request at the owner of its key, for one attempt. Thread-safe if
/// updates are sent one at a time.</summary>
/// <param name="transport">The namespace that keeps the record.</param>
/// <param name="key">The record's key.</param>
internal sealed class RecordClient(EntityTransport transport, string key)
{
    private int updates;

    public long Attempt { get; } = transport.Random.NextInt64(1, long.MaxValue);

    /// <summary>The database's era in which the attempt has begun; 0: there is none.</summary>
    public long Era { get; private set; }

    /// <summary>The record has missed an update, because its shard has moved to an instance of an older version.
    /// </summary>
    public bool IsOutdated { get; private set; }

    /// <summary>The size limit of a page or part. Known after <see cref="BeginAsync"/>.</summary>
    public int MaxPartBytes { get; private set; } = ushort.MaxValue;

    /// <summary>Creates or claims the record, and returns it with the first page of its journal. Null: the owner keeps
    /// no records, because it is of an older version or hosts no entities.</summary>
    /// <exception cref="EntityException">The record could not be stored.</exception>
    public async Task<EntityReply?> BeginAsync(ByteString fingerprint, ulong user = 0, uint address = 0)
    {
        // An owner of an earlier version derives no identifier, and uses this one.
        var id = ValueNames.Digest(Encoding.UTF8.GetBytes($"{key}/{Attempt}/{transport.Random.NextInt64()}"));
        var record = new RequestRecord { Fingerprint = fingerprint, Id = ByteString.CopyFrom(id), Creator = Attempt };
        record.User = user;
        record.Address = address;
        var reply = await SendAsync(key, new() { Begin = record }).ConfigureAwait(false);
        MaxPartBytes = reply?.MaxPartBytes ?? MaxPartBytes;
        Era = reply?.Era ?? 0;
        // An owner of version 0.3.0 keeps and returns this field without knowing it.
        if (reply is { HasResult: false, Record.HasFirstPage: true })
            reply.Result = reply.Record.FirstPage;
        return reply;
    }

    /// <summary>Whether the record is stored.</summary>
    /// <exception cref="EntityException">Its owner did not respond.</exception>
    public async Task<bool> ExistsAsync()
    {
        var request = new EntityRequest { Type = ValueNames.Record, Exists = true };
        var reply = await transport.SendAsync(key, request, default).ConfigureAwait(false);
        return KeepsRecords(reply) && (reply.IsDone ? reply.Exists : throw Failure(reply));
    }

    /// <param name="begun">The reply of <see cref="BeginAsync"/>.</param>
    public async Task<List<JournalPage>> ReadJournalAsync(EntityReply begun)
    {
        List<JournalPage> pages = begun.HasResult ? [JournalPage.Parser.ParseFrom(begun.Result)] : [];
        while (pages is [.., { HasNext: true }])
        {
            var reply = await SendAsync(key, new() { ReadPage = pages.Count }).ConfigureAwait(false);
            if (reply is not { HasResult: true })
                throw Failure(EntityReply.Unknown("Another attempt has completed the request."));
            pages.Add(JournalPage.Parser.ParseFrom(reply.Result));
        }

        return pages;
    }

    /// <exception cref="EntityException">It failed, or another attempt has the record.</exception>
    public async Task UpdateAsync(RecordUpdate update)
    {
        update.Number = ++updates;
        IsOutdated |= await SendAsync(key, new() { Update = update }).ConfigureAwait(false) is null;
    }

    /// <summary>Prepares a response for the record. A large one is stored in parts with keys of their own, so that it
    /// fills no shard.</summary>
    /// <exception cref="EntityException">A part could not be stored.</exception>
    public async Task<FinalResponse> WriteResponseAsync(StoredResponse response)
    {
        var bytes = response.ToByteString();
        if (bytes.Length <= MaxPartBytes)
            return new() { Whole = bytes };
        var parts = 0;
        for (var rest = bytes.Memory; !rest.IsEmpty; parts++)
        {
            var part = rest[..Math.Min(rest.Length, MaxPartBytes)];
            rest = rest[part.Length..];
            var operation = new RecordOperation { WritePart = UnsafeByteOperations.UnsafeWrap(part) };
            await SendAsync(KeyOfPart(Attempt, parts), operation).ConfigureAwait(false);
        }

        return new() { Parts = parts };
    }

    /// <summary>Null: the response was not kept.</summary>
    public async Task<StoredResponse?> ReadResponseAsync(RequestRecord record)
    {
        if (record.Response.Parts == 0)
            return record.Response.Whole.IsEmpty ? null : StoredResponse.Parser.ParseFrom(record.Response.Whole);
        using var whole = new MemoryStream();
        for (var index = 0; index < record.Response.Parts; index++)
        {
            var operation = new RecordOperation { ReadPart = true };
            var reply = await SendAsync(KeyOfPart(record.Attempt, index), operation).ConfigureAwait(false);
            if (reply is not { HasResult: true })
                return null;
            reply.Result.WriteTo(whole);
        }

        return StoredResponse.Parser.ParseFrom(whole.GetBuffer(), 0, (int)whole.Length);
    }

    private static bool KeepsRecords(EntityReply reply) =>
        reply.Outcome != Outcome.UnknownMethod && reply.Protocol >= EntityRequest.RecordsProtocol;

    private static EntityException Failure(EntityReply reply) => new(
        $"The record of the idempotency key: {reply.Error}", reply, mayHaveRun: reply.Outcome == Outcome.IsUnknown);

    private string KeyOfPart(long attempt, int index) => $"{key}/{attempt:x}/{index}";

    private async Task<EntityReply?> SendAsync(string target, RecordOperation operation)
    {
        operation.Attempt = Attempt;
        operation.RetentionMs = (long)transport.Options.IdempotencyRetention.TotalMilliseconds;
        // A release stores nothing that the attempt has seen, and lets a repeat begin at once.
        var request = new EntityRequest { Record = operation, Era = operation.Update?.Release == true ? 0 : Era };
        var reply = await transport.SendAsync(target, request, default).ConfigureAwait(false);
        if (!KeepsRecords(reply))
            return null;
        return reply.IsDone ? reply : throw Failure(reply);
    }
}
