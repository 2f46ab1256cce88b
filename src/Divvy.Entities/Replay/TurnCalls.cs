using System.Text;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>The calls that a turn makes. Their journal is stored with the calling entity until the turn has succeeded
/// or can no longer run. Thread-safe.</summary>
/// <remarks>The callee keeps a receipt under a name that the lane of the turn reuses for its next turn, so a busy
/// sender or timer costs the callee one value and not one for each call.</remarks>
internal sealed class TurnCalls : JournaledCalls
{
    /// <summary>How many pages the transaction of a failed turn has room for.</summary>
    private const int MaxPagesWithTurn = 16;

    private readonly EntityTurn turn;
    private readonly TurnIdentity identity;
    private readonly StoredJournal stored;

    /// <summary>For how long it can run again after a failure; null: without a limit.</summary>
    private readonly TimeSpan? window;

    private string? lane;
    private long? expiresMs;
    private bool hasUnsavedReplies;

    /// <summary>The store has the journal, or may have it.</summary>
    private volatile bool isInStore;

    private volatile bool hasMark;
    private volatile bool isMarkStored;

    private TurnCalls(EntityTurn turn, StoredJournal stored, List<JournalPage> pages)
        : base(Open(turn, pages), turn.Context.Transport, turn.Thread)
    {
        this.turn = turn;
        this.stored = stored;
        identity = turn.Source.Identity;
        window = turn.Source.RerunWindow(turn.Context.Options);
    }

    /// <summary>This run has stored a <see cref="BegunMark"/>, or may have.</summary>
    public bool HasMark => hasMark;

    /// <summary>That mark is known to be stored, and only the turn's last commit removes it.</summary>
    public bool IsMarkStored => isMarkStored;

    protected override string Subject => turn.ToString();

    /// <summary>Until the turn has ended, its pages must outlast an outage.</summary>
    private long ExpiresMs =>
        expiresMs ??= window is { } life ? turn.Context.ExpiryAfter(BegunMark.Life, turn.Key) + Ms(life) : 0;

    /// <summary>For a turn that has no journal yet, when its method makes the first call.</summary>
    public static TurnCalls Begin(EntityTurn turn) => new(turn, JournalOf(turn), []);

    /// <summary>Null: no earlier run of the turn has made a call that can change something.</summary>
    public static TurnCalls? Resume(EntityTurn turn, scoped in ShardView view)
    {
        var stored = JournalOf(turn);
        if (view.Ahead(stored.PageAt(0)) is not null)
            return new(turn, stored, stored.Read(view, onlyDurable: false)) { isInStore = true };
        var kept = turn.Source.CallersJournal;
        return kept.IsEmpty ? null : new(turn, stored, [JournalPage.Parser.ParseFrom(kept)]);
    }

    /// <summary>A turn is parked, and its lane continues without it. Later turns must not replace the receipts that it
    /// may need.</summary>
    public static void LeaveLane(EntityTurn turn, TurnIdentity parked) =>
        turn.Changes.Set(parked.EpochName(turn.Type), new(Encoding.UTF8.GetBytes(parked.Id), 0));

    /// <summary>Adds the journal's changes to those of the turn, whose method has ended.</summary>
    /// <param name="hasSucceeded">The turn will never run again.</param>
    public void Close(bool hasSucceeded)
    {
        End();
        if (hasSucceeded || !HasEffects)
        {
            // A crash can have left later pages without the first.
            if (isInStore || !turn.Source.IsCall)
                turn.Changes.CutJournal(identity, pages: 0);
            return;
        }

        if (window is { } life)
            SetExpiry(turn.Context.ExpiryAfter(life, turn.Key));
        // Without these replies the next run asks the callees again, so they can be left out if they are too large.
        if (TakeForNextRun() is not { Count: <= MaxPagesWithTurn } changed)
        {
            hasUnsavedReplies = true;
            return;
        }

        foreach (var (index, bytes) in changed)
            turn.Changes.Set(stored.PageAt(index).Name, ValueOf(bytes));
        turn.Changes.CutJournal(identity, Inspect(static journal => journal.Pages.Count));
    }

    /// <summary>The turn was called off. Unless it has changed something, it must not be resumed.</summary>
    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    public void ForgetIfHarmless()
    {
        End();
        if (!hasMark || HasEffects || turn.Caller.HasLostShard)
            return;
        isMarkStored = false;
        turn.Shard.Write(turn.Key, transaction =>
        {
            BegunMark.Remove(turn, transaction);
            new WorkValues(transaction, turn.Type, turn.Key).CutJournal(identity, pages: 0);
        });
    }

    /// <summary>Makes the journal of a call that has failed last for ever. False: it is too large.</summary>
    public bool TryKeepJournal()
    {
        if (hasUnsavedReplies || Inspect(static journal => journal.Pages.Count) > MaxPagesWithTurn)
            return false;
        SetExpiry(0);
        return true;
    }

    /// <summary>The turn is parked. It needs no receipts if it has all replies.</summary>
    public void LeaveLane()
    {
        if (hasUnsavedReplies || Inspect(static journal => journal.Steps.Any(step => step.IsOpen)))
            LeaveLane(turn, identity);
    }

    protected override Task PrepareAsync() => turn.PrepareCallAsync();

    protected override Exception ExceptionOfEndedEra(EntityReply reply) => turn.StopAfterEra(reply);

    protected override Intent Describe(OutgoingCall call, CallNames names)
    {
        if (call.Call.Once is { } byKey)
        {
            var keyed = new Once(byKey) { Cause = names.NextCause(call, window is null ? turn.UniqueId : null) };
            return new() { Once = keyed, RecognizedUntilMs = After(call.Transport.Options.IdempotencyRetention) };
        }

        var once = new Once { Name = names.NextReceiptName(call, lane ??= ReadLane()), Id = turn.IdInLane };
        once.Cause = names.NextCause(call, turn.UniqueId);
        // A callee can ask only the entities of its own namespace.
        if (call.Transport != turn.Context.Transport)
        {
            var theirs = call.Transport.Options;
            var shortLife = theirs.CallTimeout + EntityOptions.ReceiptMargin;
            once.IsLasting = !(window <= shortLife);
            var life = once.IsLasting ? theirs.IdempotencyRetention : shortLife;
            return new() { Once = once, RecognizedUntilMs = After(life) };
        }

        once.IsLasting = true;
        once.Caller = new() { Type = turn.Type, Key = turn.Key };
        once.Journal = stored.Name;
        return new() { Once = once };
    }

    protected override ValueTask<EntityReply> SendAsync(
        OutgoingCall call, Intent intent, bool isResent, CancellationToken cancellation)
    {
        if (isResent && intent.RecognizedUntilMs > 0 && turn.Context.NowMs > intent.RecognizedUntilMs)
            throw Stop($"An earlier run of {Subject} has called {call} too long ago to learn the outcome.");
        var home = turn.Context.Transport;
        var ordered = new Once(intent.Once)
        {
            Cluster = home.Cluster ?? "",
            Generation = turn.Shard.Shard.Generation.Value,
            Sequence = home.NextSequence(),
            IsResent = isResent,
        };
        var hasKey = intent.Once.Id is "";
        if (hasKey)
            ordered.Name = ValueNames.Digest($"{turn.Id}/{intent.Once.Name}");
        call.Call.Once = hasKey ? new(intent.Once) { Turn = ordered } : ordered;
        return call.Transport.WriteAsync(call, isResent, cancellation);
    }

    protected override async Task StoreAsync(List<(int Index, ByteString Bytes)> pages)
    {
        var values = pages.ConvertAll(page => (stored.PageAt(page.Index), ValueOf(page.Bytes)));
        // The mark shares the commit of the page that completes the journal.
        var shared = Math.Min(1, values.Count);
        var addsMark = !hasMark && !turn.IsResumed;
        if (addsMark)
        {
            var mark = BegunMark.Describe(turn, stored.Name);
            values = [.. mark[..^1], .. values, mark[^1]];
            shared++;
            hasMark = true;
        }

        isInStore = true;
        foreach (var value in values[..^shared])
            await WriteAsync([value]).ConfigureAwait(false);
        if (shared > 0)
            await WriteAsync(values[^shared..]).ConfigureAwait(false);
        isMarkStored |= addsMark;
    }

    private static long Ms(TimeSpan span) => (long)span.TotalMilliseconds;

    private static StoredJournal JournalOf(EntityTurn turn) =>
        new(turn.Key, turn.Source.Identity.JournalName(turn.Type));

    /// <summary>Pages that expire are all stored again by each run, so that none expires before the first.</summary>
    private static Journal Open(EntityTurn turn, List<JournalPage> pages)
    {
        var journal = new Journal(pages, StoredJournal.PageBytes(turn.Context.Store.MaxValueBytes), turn.Times);
        if (pages.Count > 0 && turn.Source.RerunWindow(turn.Context.Options) is not null)
            journal.Pages.ChangeAll();
        return journal;
    }

    private StoredValue ValueOf(ByteString page) => new(page.ToByteArray(), ExpiresMs);

    private async Task WriteAsync(List<(StateKey Key, StoredValue Value)> values)
    {
        var batch = turn.Shard.Write(turn.Key, transaction =>
        {
            // Checked under the shard's lock, so a turn that has ended cannot overwrite what came after it.
            turn.ThrowIfTimedOut();
            turn.Source.ThrowIfDropped(turn, transaction);
            BegunMark.ThrowIfRemoved(turn, transaction);
            values.ForEach(one => transaction.Store(one.Key, one.Value));
            turn.Source.StoreWithJournal(turn, transaction);
        });
        if (batch is not null)
            await turn.Shard.ConfirmAsync(batch, turn.Key, default).ConfigureAwait(false);
    }

    /// <summary>A journal ends with its first page, so the later ones of a large journal can keep their expiry.
    /// </summary>
    private void SetExpiry(long endMs) => turn.Changes.Cleanup = transaction =>
    {
        for (var index = 0; index < MaxPagesWithTurn && transaction.Find(stored.PageAt(index)) is { } page; index++)
        {
            if (endMs == 0 || page.ExpiresMs == 0 || endMs < page.ExpiresMs)
                transaction.Store(stored.PageAt(index), page.ExpiringAt(endMs));
        }
    };

    private long After(TimeSpan span) => turn.Context.NowMs + Ms(span);

    /// <summary>The text from which the names of receipts are derived.</summary>
    private string ReadLane()
    {
        var name = $"{turn.Address}/{identity.Lane}";
        if (turn.Source.HasLeftLane)
            return $"{name}/retry/{identity.Id}";
        using var view = turn.Shard.View();
        name += turn.Source.Sublane;
        var epoch = view.Ahead(new(turn.Key, identity.EpochName(turn.Type)));
        return epoch is null ? name : $"{name}/after/{Convert.ToHexString(epoch.Bytes)}";
    }
}
