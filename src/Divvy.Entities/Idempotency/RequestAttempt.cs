using System.Text;
using Divvy.Entities.Protocol;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>One run of the handler of an HTTP request with an idempotency key. It holds the request's record, and
/// journals its calls there (E12 and E13 in docs/design/entities.md). Thread-safe.</summary>
/// <remarks><para>The lease on the record only decides when a repeat gets status 409. Safety comes from the record's
/// owner, which rejects the updates of an attempt that has been superseded, so that attempt makes no new call.</para>
/// <para>A call keeps its slot until the record has its reply. A later attempt sends an unfinished call again in the
/// same slot, and the callee recognizes it as a retry. So a callee keeps nothing for a finished request.</para>
/// </remarks>
internal sealed class RequestAttempt : JournaledCalls, IDisposable
{
    private readonly EntityTransport home;
    private readonly RequestName name;
    private readonly List<(Intent Intent, CallSlots Pool, CallSlots.Taken Slot)> slots = [];
    private readonly CancellationTokenSource superseded = new();

    /// <summary>Null: the owner of the record's key keeps no records, so only the callees recognize a repeat.</summary>
    private readonly RecordClient? record;

    private readonly ITimer? renewal;
    private volatile bool isFinishing;
    private int renewals;
    private int createdIds;

    private RequestAttempt(EntityTransport home, RequestName name, Guid id, RecordClient? record, Journal journal)
        : base(journal, home, new(home.Time))
    {
        this.home = home;
        this.name = name;
        this.record = record;
        Id = id;
        Superseded = superseded.Token;
        if (record is not null)
            renewal = home.Time.CreateTimer(Renew, null, RecordOperation.RenewEvery, RecordOperation.RenewEvery);
    }

    /// <summary>The same for all attempts of the request.</summary>
    public Guid Id { get; }

    /// <summary>Whether the application has seen <see cref="Id"/>, or may have in an earlier attempt.</summary>
    public bool IsIdUsed { get; set; }

    /// <summary>A wait has ended without its outcome, so a repeat must wait again.</summary>
    public bool HasOpenWait { get; set; }

    /// <summary>Cancelled when the attempt has lost its record.</summary>
    public CancellationToken Superseded { get; }

    /// <summary>Whether a repeat may reach an instance that does not read the record.</summary>
    public bool NeedsReceipts => record is null || home.OlderInstances.MayBePresent;

    protected override string Subject => "the request";

    private TimeSpan Life => RecordOperation.UnfinishedLife(home.Options.IdempotencyRetention);

    /// <summary>Continues a request whose record the client has claimed.</summary>
    public static async Task<RequestAttempt> ResumeAsync(
        EntityTransport home, RequestName name, RecordClient record, EntityReply begun)
    {
        var pages = await record.ReadJournalAsync(begun).ConfigureAwait(false);
        var journal = new Journal(pages, StoredJournal.PageBytes(record.MaxPartBytes));
        var isRepeat = begun.Record.Creator != record.Attempt;
        return new(home, name, DerivedIds.Of(begun.Record.Id.Span), record, journal) { IsIdUsed = isRepeat };
    }

    /// <summary>Runs a request for which no record can be kept.</summary>
    public static RequestAttempt WithoutRecord(EntityTransport home, RequestName name, ByteString fingerprint)
    {
        var id = DerivedIds.Of([.. Encoding.UTF8.GetBytes(name.Record), .. fingerprint]);
        return new(home, name, id, record: null, new([], StoredJournal.PageBytes(int.MaxValue)));
    }

    /// <inheritdoc cref="OutgoingCall.InEra"/>
    public OutgoingCall InEra(OutgoingCall call) => call.InEra(home, record?.Era ?? 0);

    /// <summary>Gives <see cref="Id"/> to the application.</summary>
    public Guid UseId()
    {
        IsIdUsed = true;
        return Id;
    }

    public Guid NewId() => DerivedIds.Of(UseId(), Interlocked.Increment(ref createdIds));

    /// <summary>Stores the response for all repeats.</summary>
    /// <param name="response">Null: it is too large to keep.</param>
    /// <exception cref="EntityException">It could not be stored.</exception>
    public Task CompleteAsync(StoredResponse? response) => FinishAsync(async client =>
    {
        var final = await PrepareAsync(client, response).ConfigureAwait(false);
        await client.UpdateAsync(new() { Response = final }).ConfigureAwait(false);
        ReturnSlots(Inspect(OpenIntents));
    });

    /// <summary>Lets a repeat continue the request, or start it again if nothing has taken effect.</summary>
    /// <exception cref="EntityException">The record could not be updated.</exception>
    public Task ReleaseAsync() => FinishAsync(async client =>
    {
        // If other systems may know the identifier, it must stay the same.
        if (!HasEffects && !IsIdUsed)
        {
            await client.UpdateAsync(new() { Forget = true }).ConfigureAwait(false);
            ReturnSlots(kept: []);
            return;
        }

        if (!IsCutOff && TakeForNextRun() is { } pages)
        {
            await StoreAsync(pages).ConfigureAwait(false);
            ReturnSlots(Inspect(OpenIntents));
        }

        await client.UpdateAsync(new() { Release = true }).ConfigureAwait(false);
    });

    public void Dispose()
    {
        renewal?.Dispose();
        End();
        Thread.End();
        lock (slots)
        {
            slots.ForEach(held => held.Pool.ReturnAfter(held.Slot, Life + EntityOptions.ReceiptMargin));
            slots.Clear();
        }
    }

    protected override Exception ExceptionOfEndedEra(EntityReply reply) =>
        new EntityException(reply.Error, reply, reply.MayHaveRun);

    protected override Intent Describe(OutgoingCall call, CallNames names)
    {
        var once = call.Call.Once ?? new()
        {
            Name = names.NextReceiptName(call, name.Former),
            Record = name.Scoped,
            Cause = names.NextCause(call, record is null ? null : Id),
            IsOptional = !NeedsReceipts && !call.Transport.OlderInstances.MayBePresent,
        };
        var intent = new Intent { Once = once };
        if (record is null)
            return intent;
        var pool = call.Transport.RequestSlotsOf(record.Era);
        lock (slots)
            slots.Add((intent, pool, pool.Take(call.Key, call.Call)));
        intent.Page = call.Call.Page;
        intent.Slot = call.Call.Slot;
        intent.Number = call.Call.Number;
        return intent;
    }

    protected override ValueTask<EntityReply> SendAsync(
        OutgoingCall call, Intent intent, bool isResent, CancellationToken cancellation)
    {
        call.Call.Once = new(intent.Once) { IsResent = isResent, KeyName = KeyNameOf(call, intent.Once) };
        call.Call.Page = intent.Page;
        call.Call.Slot = intent.Slot;
        call.Call.Number = intent.Number;
        call.Call.RetryWindowMs = (long)Life.TotalMilliseconds;
        return call.Transport.WriteAsync(call, isResent, cancellation);
    }

    protected override async Task StoreAsync(List<(int Index, ByteString Bytes)> pages)
    {
        if (record is null)
            return;
        foreach (var (index, bytes) in pages)
            await record.UpdateAsync(new() { PageIndex = index, Page = bytes }).ConfigureAwait(false);
    }

    private static HashSet<long> OpenIntents(Journal journal) =>
        [.. journal.Steps.Where(step => step.IsOpen).Select(step => step.Intent!.Number)];

    private static async Task<FinalResponse> PrepareAsync(RecordClient client, StoredResponse? response)
    {
        try
        {
            return response is null ? new() : await client.WriteResponseAsync(response).ConfigureAwait(false);
        }
        catch (EntityException)
        {
            // Without room for the response, the record must still keep the request from running again.
            return new();
        }
    }

    /// <summary>Empty: it is not the request's first call to its entity, or an owner could reject the name.</summary>
    private string KeyNameOf(OutgoingCall call, Once once)
    {
        var transport = call.Transport;
        if (name.AtEntity is null || once.Record is "" || once.Name != CallNames.ReceiptName(0, name.Former))
            return "";
        var mayBeRejected = transport.Shapes.Hosted is null && transport.OlderInstances.MayLackKeyReceipts;
        return mayBeRejected ? "" : EntityCallContext.NameOfKey(call.Call.Invocation.Context, name.AtEntity);
    }

    private Task FinishAsync(Func<RecordClient, Task> finish)
    {
        isFinishing = true;
        End();
        return record is null ? Task.CompletedTask : WriteInOrderAsync(() => finish(record));
    }

    /// <param name="kept">The numbers of the calls that are in flight, or that a later attempt may send again.</param>
    private void ReturnSlots(HashSet<long> kept)
    {
        if (record!.IsOutdated)
            return;
        lock (slots)
        {
            foreach (var held in slots.Where(held => !kept.Contains(held.Intent.Number)))
                held.Pool.Return(held.Slot);
            slots.RemoveAll(held => !kept.Contains(held.Intent.Number));
        }
    }

    private void Renew(object? state)
    {
        if (Interlocked.Exchange(ref renewals, 1) == 0)
            _ = RenewAsync();
    }

    private async Task RenewAsync()
    {
        try
        {
            await WriteInOrderAsync(() => isFinishing ? Task.CompletedTask : record!.UpdateAsync(new()))
                .ConfigureAwait(false);
            Volatile.Write(ref renewals, 0);
        }
        catch (Exception lost) when (lost is EntityException or ObjectDisposedException)
        {
            await superseded.CancelSafelyAsync().ConfigureAwait(false);
        }
    }
}
