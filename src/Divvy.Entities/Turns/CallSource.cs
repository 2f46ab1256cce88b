using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.Records;
using Google.Protobuf;

namespace Divvy.Entities.Turns;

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
    private StateKey pageKey;
    private byte[] page = [];

    /// <summary>The name of its receipt; null: the call has no name.</summary>
    private string? receiptName;

    public Invocation Invocation => call.Invocation;

    public TurnIdentity Identity => call.Once is { IsOptional: false } once
        ? new(receiptName!, once.Id is "" ? "key" : once.Id)
        : new(SlotName, ValueNames.Position(call.Number));

    public bool IsCall => true;

    public EntityRequest? JournalHolder => request.KeepsJournal ? request : null;

    public IEnumerable<string> Chain => call.Chain;

    private string SlotName => $"{call.Page}/{call.Slot}";

    private TimeSpan SlotLife => TimeSpan.FromMilliseconds(call.RetryWindowMs) + EntityOptions.ReceiptMargin;

    private ByteString Hash => field ??= call.Invocation.ToReceiptHash();

    public TimeSpan? RerunWindow(EntityOptions options) => call.Once switch
    {
        null or { IsOptional: true } => SlotLife,
        _ => ReceiptLife(options),
    };

    public (string Name, StoredValue Value)? MarkOf(EntityTurn turn)
    {
        if (call.Once is not { Caller: { } caller } once)
            return null;
        var mark = new Mark { Sender = caller, Call = once };
        var expiresMs = Bookkeeping.ExpiryOf(turn.Context.ExpiryAfter(MessageSource.ProbeAfter, turn.Key));
        return (ValueNames.Of(turn.Type, ValueNames.Mark, once.Name), new(mark.ToByteArray(), expiresMs));
    }

    public EntityReply? Begin(EntityTurn turn, scoped in ShardView view)
    {
        if (turn.IsReadOnly)
            return null;
        pageKey = turn.KeyOf(ValueNames.Slot, call.Page);
        page = view.Ahead(pageKey)?.Bytes ?? [];
        var last = ReceiptPage.Find(page, call.Slot);
        if (last.Number >= call.Number)
        {
            var reply = last.Reply?.ToArray() ?? view.Ahead(turn.KeyOf(ValueNames.Reply, SlotName))?.Bytes;
            return last.Number == call.Number && reply is not null
                ? EntityReply.Recall(EntityReply.Parser.ParseFrom(reply))
                : Obsolete();
        }

        if (call.Once is not { } once || FindReceipt(turn, view, once) is not { } first)
            return null;
        if (first.Once.Id != once.Id || first.Reply is null)
            return IsBefore(once, first.Once) ? Obsolete() : null;
        return first.RequestHash == Hash ? EntityReply.Recall(first.Reply) : Reused(once);
    }

    public void End(EntityTurn turn, EntityReply reply)
    {
        reply.HasDeleted = turn.Staged?.DeletesEntity == true;
        if (call.Once is { } once)
            AddReceipt(turn, once, reply);
        if (reply.IsDone && IsOrderedByItsLane(turn))
            return;
        // A caller that has stopped waiting may be sending a retry, which would run the method again.
        var isRetried = request.IsRetry || (turn.Calls is not null && turn.Caller.Token.IsCancellationRequested);
        if (turn.Staged is null && !isRetried)
            return;
        var (next, hasReply) = ReceiptPage.With(page, call, reply, turn.Context.Store.MaxValueBytes);
        var expiresMs = turn.Context.ExpiryAfter(SlotLife, turn.Key);
        turn.Changes.Set(pageKey.Name, new(next, expiresMs));
        if (!hasReply)
            turn.Changes.Set(ValueNames.Reply, SlotName, reply, expiresMs);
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

    private static Receipt? Read(EntityTurn turn, scoped in ShardView view, string name) =>
        view.Ahead(turn.KeyOf(ValueNames.Once, name)) is { } stored ? Receipt.Parser.ParseFrom(stored.Bytes) : null;

    /// <summary>Finds the receipt and its name. HTTP requests of different callers can have the same name for a call,
    /// and the later one then adds the key of its record.</summary>
    private Receipt? FindReceipt(EntityTurn turn, scoped in ShardView view, Once once)
    {
        var receipt = Read(turn, view, once.Name);
        receiptName = once.Name;
        if (once.Record is "")
            return receipt;
        var ownName = $"{once.Name}-{once.Record}";
        var own = Read(turn, view, ownName);
        var isOfAnotherCaller = receipt is { Once.Record: not "" } && receipt.Once.Record != once.Record;
        if (own is null && !isOfAnotherCaller)
            return receipt;
        receiptName = ownName;
        return own;
    }

    /// <summary>Whether the named receipt alone stops every other attempt: it lasts as long as that of a slot, and only
    /// a later call of its lane replaces it. An older owner does not compare sequences, and needs the slot.</summary>
    private bool IsOrderedByItsLane(EntityTurn turn) =>
        call.Once is { Sequence: > 0, IsLasting: false, IsOptional: false }
        && !turn.Context.Transport.OlderInstances.MayBePresent;

    /// <summary>Null: the receipt is kept until its caller no longer needs it.</summary>
    private TimeSpan? ReceiptLife(EntityOptions options) => call.Once switch
    {
        { Caller: not null } => null,
        { Id: "" } or { IsLasting: true } => options.IdempotencyRetention,
        _ => SlotLife,
    };

    /// <summary>A failed call can be made again. If an earlier run has sent it too, a receipt without a reply keeps
    /// that attempt from taking effect after the caller has seen the failure.</summary>
    private void AddReceipt(EntityTurn turn, Once once, EntityReply reply)
    {
        var context = turn.Context;
        if (!(reply.IsDone || once.IsResent) || (once.IsOptional && !context.Transport.OlderInstances.MayBePresent))
            return;
        var receipt = new Receipt { Reply = reply.IsDone ? reply : null, Once = once, RequestHash = Hash };
        var expiresMs = ReceiptLife(context.Options) is { } life ? context.ExpiryAfter(life, turn.Key) : 0;
        turn.Changes.Set(ValueNames.Once, receiptName!, receipt, expiresMs);
        if (MarkOf(turn) is var (name, mark))
            turn.Changes.Set(name, mark);
    }
}
