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

    /// <summary>The call's key, or the one that its request has in the other form of its endpoint.</summary>
    private KeyedCall? key;

    /// <summary>The call's name. That of a request's call is replaced by the key if that has a receipt.</summary>
    private Once? once = request.Call.Once;

    private long seed;
    private bool needsRequestMark;

    public Invocation Invocation => call.Invocation;

    public TurnIdentity Identity => once is { IsOptional: false }
        ? new(HasKey ? once.Name : receipts.Name!, once.Id is "" ? KeySeed.TurnId : once.Id)
        : new(receipts.SlotName, ValueNames.Position(call.Number));

    /// <summary>Several callers can use one key, so the cause of such a call only gives it its seed.</summary>
    public ByteString Cause => once is null || HasKey ? ByteString.Empty : once.Cause;

    public ByteString Content => Keyed is { Once.Cause.IsEmpty: true } keyed ? keyed.Content : ByteString.Empty;

    public bool HasUniqueIdentity => Seed != 0 || once is not { IsOptional: false, Id: "" or KeySeed.TurnId };

    public long Seed => Keyed?.Seed ?? seed;

    public ShardStoreException? SeedFailure => Keyed?.SeedFailure;

    public bool IsCall => true;

    public ByteString CallersJournal => request.KeepsJournal ? request.Journal : ByteString.Empty;

    /// <summary>Of an interrupted call: its seed, whose receipt can have expired during an outage.</summary>
    public long? SeedOfFormerRun { get; init; }

    /// <summary>It was interrupted, and its caller may no longer wait for it.</summary>
    public bool MayBeUnheard { get; init; }

    /// <summary>It was interrupted in a version whose arguments this one would misread.</summary>
    public bool IsMisread { get; init; }

    public IEnumerable<string> Chain => call.Chain;

    private bool HasKey => once is { Id: "", Record: "" };

    private KeyedCall? Keyed => HasKey ? key : null;

    private TimeSpan SlotLife => TimeSpan.FromMilliseconds(call.RetryWindowMs) + EntityOptions.ReceiptMargin;

    private ReceivedCall Received => field ??= new(call.Invocation);

    public TimeSpan? RerunWindow(EntityOptions options) => once switch
    {
        null or { IsOptional: true } => SlotLife,
        _ => ReceiptLife(options),
    };

    public bool IsAttemptOf(Call other) =>
        call.Page == other.Page && call.Slot == other.Slot && call.Number == other.Number;

    /// <summary>Whether a successful turn counts as a read for its caller (E32). A call with a key has used that key,
    /// and earlier versions rely on a receipt.</summary>
    public bool HasChangedNothing(EntityTurn turn) =>
        once is { Id: not "" } or { IsOptional: true } or { IsOfFilter: true }
        && request.Protocol >= EntityRequest.OrderProtocol
        && turn is { Staged: null, HasShownId: false, Calls: null or { HasEffects: false } }
        && !turn.Context.Transport.OlderInstances.MayBePresent;

    public EntityRequest ToRequest(EntityTurn turn) => new()
    {
        Call = ReferenceEquals(once, call.Once) ? call : new(call) { Once = once },
        Protocol = request.Protocol,
        IsRetry = true,
    };

    public void StoreWithJournal(EntityTurn turn, ShardTransaction transaction)
    {
        if (MarkOf(turn) is var (name, mark))
            transaction.Store(new(turn.Key, name), mark);
        Keyed?.StoreWithJournal(transaction);
    }

    public Task? PrepareAsync(EntityTurn turn)
    {
        if (turn.IsReadOnly || !(HasKey || once is { KeyName: not "" }))
            return null;
        key = new(turn, request, HasKey ? once! : KeyOfRequest(once!));
        return HasKey ? key.PrepareAsync() : key.LoadAsync();
    }

    public EntityReply? Begin(EntityTurn turn, scoped in ShardView view)
    {
        if (turn.IsReadOnly)
            return null;
        var last = receipts.FindInSlot(turn, view);
        // A repeated HTTP request continues a call that has failed halfway (E24).
        var continues = last.Reply is { IsDone: false, MayHaveRun: true } && once is { Id: "", IsResent: true };
        if (last.Number >= call.Number && !continues)
            return last.Reply is { } reply ? EntityReply.Recall(reply) : Obsolete();
        if (once is null)
            return null;
        if (once.Turn is { } run && CallReceipts.Read(turn, view, run.Name) is { } later && IsBefore(run, later.Once))
            return Obsolete();
        var first = HasKey ? null : receipts.FindNamed(turn, view, once);
        if (!HasKey && first is null && HasRunWithKey(turn, view))
            once = key!.Once;
        if (Keyed is { } keyed)
            return keyed.Begin(view, SeedOfFormerRun);
        needsRequestMark = once.Record is not "" && RequestMark.IsOutdated(turn, view, SlotLife);
        seed = SeedOfFormerRun ?? first?.Seed ?? 0;
        if (first is null)
            return null;
        if (first.Once?.Id != once.Id || first.Reply is null)
            return IsBefore(once, first.Once ?? new()) ? Obsolete() : null;
        return Received.Matches(first, turn) ? EntityReply.Recall(first.Reply) : Reused(once);
    }

    public void NoteSeedUse() => Keyed?.NoteSeedUse();

    public void End(EntityTurn turn, EntityReply reply)
    {
        reply.HasDeleted = turn.Staged?.DeletesEntity == true;
        if (once is not null)
            AddReceipt(turn, once, reply);
        if (MayBeUnheard && reply is { IsDone: false, Declared: null, MayHaveRun: true })
            Park(turn, reply);
        if (NeedsSlotReceipt(turn, reply))
            receipts.KeepInSlot(turn, reply, SlotLife);
        if (needsRequestMark && (reply.IsDone || reply.MayHaveRun))
            RequestMark.Keep(turn, SlotLife);
    }

    public void Release() => key?.Dispose();

    /// <summary>Whether a call was sent before the one that has left a receipt. After an import into another cluster,
    /// generations start again, and no call of the former cluster can arrive.</summary>
    private static bool IsBefore(Once call, Once recorded)
    {
        if (call.Cluster is not "" && call.Cluster != recorded.Cluster)
            return false;
        return call.Generation < recorded.Generation
            || (call.Generation == recorded.Generation && call.Sequence < recorded.Sequence);
    }

    private static Once KeyOfRequest(Once recorded) => new()
    {
        Name = recorded.KeyName,
        Path = recorded.Path,
        Credentials = recorded.Credentials,
        IsOfRequest = true,
        IsChecked = true,
    };

    private static EntityReply Obsolete() => new(
        EntityReply.Failed(Outcome.Unavailable, "A later call of the same caller has arrived before this one."))
    {
        MayHaveRun = true,
    };

    private static EntityReply Reused(Once once) => once.Id is ""
        ? KeyedCall.Reused()
        : EntityReply.Unknown("An earlier run of the calling turn has made this call with other arguments.");

    /// <summary>The value that has the receipt and the journal deleted one day; null: they expire.</summary>
    private (string Name, StoredValue Value)? MarkOf(EntityTurn turn)
    {
        if (once is not { Caller: { } caller })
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
        if (once is not null || !context.CanStore(failed) || turn.Calls?.TryKeepJournal() != true)
        {
            if (once is not { Id: not "" })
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

    /// <summary>Whether the request has reached the entity before, when its endpoint kept its keys there (E37). A call
    /// that has begun under its own name must keep that.</summary>
    private bool HasRunWithKey(EntityTurn turn, scoped in ShardView view) => key is not null
        && key.HasReceipt(view)
        && view.Ahead(new StoredJournal(turn.Key, Identity.JournalName(turn.Type)).PageAt(0)) is null;

    private bool NeedsSlotReceipt(EntityTurn turn, EntityReply reply)
    {
        if (reply.HasChanged && IsStoppedByItsName(turn))
            return false;
        // A caller that has stopped waiting may be sending a retry, which would run the method again.
        var isRetried = request.IsRetry || (turn.Calls is not null && turn.Caller.Token.IsCancellationRequested);
        return turn.Staged is not null || isRetried || turn.HasBegunMark;
    }

    /// <summary>Whether the named receipt alone stops every other attempt: it lasts as long as that of a slot, and only
    /// a later call of its lane replaces it. An older owner does not compare sequences, and needs the slot.</summary>
    private bool IsStoppedByItsName(EntityTurn turn) => Keyed is { } keyed
        ? keyed.IsCompact && turn.Context.Options.IdempotencyRetention >= SlotLife
        : once is { Sequence: > 0, IsOptional: false } && !turn.Context.Transport.OlderInstances.MayBePresent;

    /// <summary>Null: the receipt is kept until its caller no longer needs it.</summary>
    private TimeSpan? ReceiptLife(EntityOptions options) => once switch
    {
        { Caller: not null } => null,
        { Id: "" } or { IsLasting: true } => options.IdempotencyRetention,
        _ => SlotLife,
    };

    /// <summary>A call that has failed or has changed nothing can be made again. If an earlier run has sent it too, a
    /// receipt without a reply keeps that attempt from taking effect after the caller has seen this outcome.</summary>
    private void AddReceipt(EntityTurn turn, Once named, EntityReply reply)
    {
        var context = turn.Context;
        if (!reply.HasChanged && named.Turn is { IsResent: true } run)
        {
            var expiresMs = context.ExpiryAfter(SlotLife, turn.Key);
            turn.Changes.Set(ValueKind.Once, run.Name, new Receipt { Once = run }, expiresMs);
        }

        if (Keyed is { } keyed)
        {
            keyed.End(reply);
            return;
        }

        var isNeeded = reply.HasChanged || named is { IsResent: true, Id: not "" };
        if (!isNeeded || (named.IsOptional && !context.Transport.OlderInstances.MayBePresent))
            return;
        var receipt = Received.Identify(new() { Reply = reply.HasChanged ? reply : null, Once = named }, turn);
        receipts.KeepNamed(turn, receipt, ReceiptLife(context.Options));
        if (MarkOf(turn) is var (name, mark))
            turn.Changes.Set(name, mark);
    }
}
