using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>A call, which takes effect once however often it arrives (E5 in docs/design/entities.md).</summary>
/// <remarks><para>A call that changes something stores its reply as the receipt of its slot. One that changes nothing
/// needs a receipt only if it is a retry: its first attempt could still arrive, and take effect after its caller was
/// told otherwise.</para>
/// <para>A call that another process can make again has a name (<see cref="Once"/>), and a receipt under that
/// name. If a turn that can run again at any time has made it, that receipt has no expiry. A <see cref="Mark"/> then
/// has the owner ask the caller whether it is still needed.</para></remarks>
internal sealed class CallSource(EntityRequest request) : ITurnSource
{
    private readonly Call call = request.Call;
    private readonly CallReceipts receipts = new(request.Call);

    /// <summary>The hash that the call had when its seed was stored, perhaps in the types of another version.</summary>
    private ByteString? firstHash;

    public Invocation Invocation => call.Invocation;

    public TurnIdentity Identity => call.Once is { IsOptional: false } once
        ? new(receipts.Name!, once.Id is "" ? KeySeed.TurnId : once.Id)
        : new(receipts.SlotName, ValueNames.Position(call.Number));

    /// <summary>Several callers can use one key, so the cause of such a call only gives it its seed.</summary>
    public ByteString Cause => call.Once is null || HasKey ? ByteString.Empty : call.Once.Cause;

    public ByteString Content => HasKey && call.Once.Cause.IsEmpty ? firstHash ?? Received.Hash : ByteString.Empty;

    public bool HasUniqueIdentity => Seed != 0 || call.Once is not { IsOptional: false, Id: "" or KeySeed.TurnId };

    public long Seed { get; private set; }

    public ShardStoreException? SeedFailure { get; private set; }

    public bool IsCall => true;

    public ByteString CallersJournal => request.KeepsJournal ? request.Journal : ByteString.Empty;

    /// <summary>Of an interrupted call: its seed, whose receipt can have expired during an outage.</summary>
    public long? SeedOfFormerRun { get; init; }

    /// <summary>It was interrupted, and its caller may no longer wait for it.</summary>
    public bool MayBeUnheard { get; init; }

    public IEnumerable<string> Chain => call.Chain;

    private bool HasKey => call.Once is { Id: "", Record: "" };

    private TimeSpan SlotLife => TimeSpan.FromMilliseconds(call.RetryWindowMs) + EntityOptions.ReceiptMargin;

    private ReceivedCall Received => field ??= new(call.Invocation);

    public TimeSpan? RerunWindow(EntityOptions options) => call.Once switch
    {
        null or { IsOptional: true } => SlotLife,
        _ => ReceiptLife(options),
    };

    public bool IsAttemptOf(Call other) =>
        call.Page == other.Page && call.Slot == other.Slot && call.Number == other.Number;

    /// <summary>Whether a successful turn counts as a read for its caller (E32). A call with a key has used that key,
    /// and earlier versions rely on a receipt.</summary>
    public bool HasChangedNothing(EntityTurn turn) =>
        call.Once is { Id: not "" } or { IsOptional: true }
        && request.Protocol >= EntityRequest.OrderProtocol
        && turn is { Staged: null, HasShownId: false, Calls: null or { HasEffects: false } }
        && !turn.Context.Transport.OlderInstances.MayBePresent;

    public EntityRequest ToRequest(EntityTurn turn) =>
        new() { Call = call, Protocol = request.Protocol, IsRetry = true };

    public void StoreWithJournal(EntityTurn turn, ShardTransaction transaction)
    {
        if (MarkOf(turn) is var (name, mark))
            transaction.Store(new(turn.Key, name), mark);
        if (HasKey)
            KeySeed.BindToCall(turn, call.Once, Received, transaction);
    }

    public Task? PrepareAsync(EntityTurn turn) =>
        HasKey && turn is { Method.IsReadOnly: false, IsResumed: false } ? StoreSeedAsync(turn) : null;

    public EntityReply? Begin(EntityTurn turn, scoped in ShardView view)
    {
        if (turn.IsReadOnly)
            return null;
        var last = receipts.FindInSlot(turn, view);
        // A repeated HTTP request continues a call that has failed halfway (E24).
        var continues = last.Reply is { IsDone: false, MayHaveRun: true } && call.Once is { Id: "", IsResent: true };
        if (last.Number >= call.Number && !continues)
            return last.Reply is { } reply ? EntityReply.Recall(reply) : Obsolete();
        if (call.Once is not { } once)
            return null;
        if (once.Turn is { } run && CallReceipts.Read(turn, view, run.Name) is { } later && IsBefore(run, later.Once))
            return Obsolete();
        var first = receipts.FindNamed(turn, view, once);
        Seed = SeedOfFormerRun ?? first?.Seed ?? (HasKey ? KeySeed.Derive(turn.Context, call) : 0);
        SeedFailure = HasKey && first is null && !turn.IsResumed
            ? SeedFailure ?? new(ShardStoreFailure.Unavailable, "The idempotency key has just expired.")
            : null;
        if (first is null)
            return null;
        if (HasKey && first.Reply is null && Received.Matches(first, turn))
            firstHash = first.RequestHash;
        else if (HasKey && first.OwnsJournal && view.Ahead(KeySeed.JournalKeyOf(turn, once)) is not null)
            return Reused(once);
        if (first.Once.Id != once.Id || first.Reply is null)
            return IsBefore(once, first.Once) ? Obsolete() : null;
        return Received.Matches(first, turn) ? EntityReply.Recall(first.Reply) : Reused(once);
    }

    public void End(EntityTurn turn, EntityReply reply)
    {
        reply.HasDeleted = turn.Staged?.DeletesEntity == true;
        if (call.Once is { } once)
            AddReceipt(turn, once, reply);
        if (MayBeUnheard && reply is { IsDone: false, Declared: null, MayHaveRun: true })
            Park(turn, reply);
        if (reply.HasChanged && IsOrderedByItsLane(turn))
            return;
        // A caller that has stopped waiting may be sending a retry, which would run the method again.
        var isRetried = request.IsRetry || (turn.Calls is not null && turn.Caller.Token.IsCancellationRequested);
        if (turn.Staged is null && !isRetried && !turn.HasBegunMark)
            return;
        receipts.KeepInSlot(turn, reply, SlotLife);
    }

    /// <summary>Whether a call was sent before the one that has left a receipt. After an import into another cluster,
    /// generations start again, and no call of the former cluster can arrive.</summary>
    private static bool IsBefore(Once call, Once recorded)
    {
        if (call.Cluster is not "" && call.Cluster != recorded.Cluster)
            return false;
        return call.Generation < recorded.Generation
            || (call.Generation == recorded.Generation && call.Sequence < recorded.Sequence);
    }

    private static EntityReply Obsolete() => new(
        EntityReply.Failed(Outcome.Unavailable, "A later call of the same caller has arrived before this one."))
    {
        MayHaveRun = true,
    };

    private static EntityReply Reused(Once once) => once.Id is ""
        ? EntityReply.Failed(Outcome.KeyReused, "The idempotency key was used for another request.")
        : EntityReply.Unknown("An earlier run of the calling turn has made this call with other arguments.");

    /// <summary>The value that has the receipt and the journal deleted one day; null: they expire.</summary>
    private (string Name, StoredValue Value)? MarkOf(EntityTurn turn)
    {
        if (call.Once is not { Caller: { } caller } once)
            return null;
        var mark = new Mark { Sender = caller, Call = once };
        var dueMs = turn.Context.ExpiryAfter(MessageSource.ProbeAfter, turn.Key);
        return (ValueNames.Of(turn.Type, ValueKind.Mark, once.Name), StoredValue.Due(mark.ToByteArray(), dueMs));
    }

    /// <summary>Shows operators a call that has failed halfway. One with a name is left to the run or the client that
    /// can make it again, because it must not have two continuations.</summary>
    private void Park(EntityTurn turn, EntityReply reply)
    {
        var context = turn.Context;
        var failed = FailedAttempts.Add(new() { Invocation = Invocation }, reply, context.NowMs);
        if (call.Once is not null || !context.CanStore(failed) || turn.Calls?.TryKeepJournal() != true)
        {
            if (call.Once is not { Id: not "" })
                EntityLog.NotFinished(context.Log, turn, reply.Cause);
            return;
        }

        var id = Parked.IdOf($"{Identity.Lane}/{Identity.Id}");
        var parked = new Parked
        {
            Message = failed,
            Origin = "an interrupted call",
            ParkedMs = context.NowMs,
            Lane = Identity.Lane,
            Id = Identity.Id,
            IsJournaled = true,
        };
        turn.Calls.LeaveLane();
        turn.Changes.Set(ValueKind.Parked, id, parked, 0);
        EntityTelemetry.Parks(context, new() { Type = turn.Type, Key = turn.Key }, id, failed);
    }

    private async Task StoreSeedAsync(EntityTurn turn) =>
        SeedFailure = await KeySeed.StoreAsync(turn, request, Received).ConfigureAwait(false);

    /// <summary>Whether the named receipt alone stops every other attempt: it lasts as long as that of a slot, and only
    /// a later call of its lane replaces it. An older owner does not compare sequences, and needs the slot.</summary>
    private bool IsOrderedByItsLane(EntityTurn turn) =>
        call.Once is { Sequence: > 0, IsOptional: false }
        && !turn.Context.Transport.OlderInstances.MayBePresent;

    /// <summary>Null: the receipt is kept until its caller no longer needs it.</summary>
    private TimeSpan? ReceiptLife(EntityOptions options) => call.Once switch
    {
        { Caller: not null } => null,
        { Id: "" } or { IsLasting: true } => options.IdempotencyRetention,
        _ => SlotLife,
    };

    /// <summary>A call that has failed or has changed nothing can be made again. If an earlier run has sent it too, a
    /// receipt without a reply keeps that attempt from taking effect after the caller has seen this outcome.</summary>
    private void AddReceipt(EntityTurn turn, Once once, EntityReply reply)
    {
        var context = turn.Context;
        if (!reply.HasChanged && once.Turn is { IsResent: true } run)
        {
            var expiresMs = context.ExpiryAfter(SlotLife, turn.Key);
            turn.Changes.Set(ValueKind.Once, run.Name, new Receipt { Once = run }, expiresMs);
        }

        var isNeeded = reply.HasChanged || once is { IsResent: true, Id: not "" };
        if (!isNeeded || (once.IsOptional && !context.Transport.OlderInstances.MayBePresent))
            return;
        var receipt = Received.Identify(new() { Reply = reply.HasChanged ? reply : null, Once = once }, turn);
        receipts.KeepNamed(turn, receipt, ReceiptLife(context.Options));
        if (MarkOf(turn) is var (name, mark))
            turn.Changes.Set(name, mark);
    }
}
