using Divvy.Entities.Protocol;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>The calls that a turn or request has made, with their replies, so that it gets the same replies when it
/// runs again (E13 in docs/design/entities.md). Reads no clock, sends nothing, not thread-safe.</summary>
/// <remarks><para>A call that can change something is added before it is sent, and the journal is stored first. So the
/// stored journal has every call that may have taken effect, and every reply that the code had seen by then.</para>
/// <para>A later run is bound only by what an effect may depend on. Reads and failures that ended after the last
/// possible effect had begun are forgotten, so that a retry sees current data and tries a failed call again. A call
/// that has changed nothing counts as a read.</para>
/// <para>Calls are matched by content and not by position, because concurrent calls can start in any order.</para>
/// </remarks>
internal sealed class Journal
{
    /// <summary>Beyond this size, replies are not recorded. A run that needs one of them has an unknown outcome.
    /// </summary>
    public const int MaxBytes = 4 << 20;

    /// <summary>The size up to which it takes lists and events. The rest is for the replies of methods.</summary>
    public const int MaxListedBytes = MaxBytes / 4;

    /// <summary>Beyond this size, calls get no sketch, which leaves the space to replies.</summary>
    private const int MaxSketchedBytes = MaxBytes / 4;

    private readonly SortedDictionary<int, JournalStep> steps = [];
    private readonly UnmatchedSteps? unmatched;
    private readonly HashSet<string> receiptNames = [];
    private readonly HashSet<ByteString>? causes;
    private readonly TimeReadings? times;
    private int lastStep = -1;
    private int replyCount;
    private bool needsRestartEntry;

    /// <param name="stored">The pages that earlier runs have stored.</param>
    /// <param name="maxPageBytes">The size limit of a page.</param>
    /// <param name="times">Gets the recorded times, and supplies new ones; null: the code reads none.</param>
    public Journal(List<JournalPage> stored, int maxPageBytes, TimeReadings? times = null)
    {
        this.times = times;
        Pages = new(stored, maxPageBytes);
        needsRestartEntry = stored.Count > 0;
        if (stored.Count > 0)
        {
            Trim();
            unmatched = new(steps.Values.OrderBy(step => step.Rank));
        }

        foreach (var step in steps.Values)
        {
            UnmatchedEffects += step.MayHaveEffect ? 1 : 0;
            if (step.Intent?.Once is { } once)
                receiptNames.Add(once.Name);
            if (step is { Hash.IsEmpty: false, Intent.Once.Cause: { } cause })
                (causes ??= []).Add(cause);
        }
    }

    public JournalPages Pages { get; }

    public IEnumerable<JournalStep> Steps => steps.Values;

    /// <summary>How many calls of earlier runs may have taken effect, and were not yet made by this run.</summary>
    public int UnmatchedEffects { get; private set; }

    public bool HasEarlierRuns => unmatched is not null;

    public bool HasEffects => Steps.Any(step => step.MayHaveEffect);

    private int LastEffect => Steps.LastOrDefault(step => step.MayHaveEffect)?.Number ?? -1;

    /// <summary>Whether a new call stands in the place of a recorded one with other arguments, which has needed no
    /// outside wait.</summary>
    public bool HasOtherArgumentsFor(CallIdentity call) =>
        !Pages.LacksOrder && unmatched?.WithSubjectOf(call.Sketch)?.Any(IsPromptEffect) == true;

    /// <summary>Whether a call of an earlier run has a receipt with this name.</summary>
    public bool HasReceipt(string name) => receiptNames.Contains(name);

    /// <summary>Whether a call of an earlier run has passed this cause to its callee.</summary>
    public bool HasCause(ByteString cause) => causes?.Contains(cause) == true;

    /// <summary>A call that has had no effect is made again, and can pass the same cause.</summary>
    public void Release(JournalStep? step)
    {
        if (step?.Intent?.Once is { } once)
            causes?.Remove(once.Cause);
    }

    /// <summary>The next call of an earlier run that is the same; null: this is a new call.</summary>
    public JournalStep? Match(CallIdentity call)
    {
        if (unmatched?.Take(call) is not { } step)
            return null;
        UnmatchedEffects -= step.MayHaveEffect ? 1 : 0;
        return step;
    }

    /// <summary>The call whose failure has become an exception, or its cause; null: there is none.</summary>
    public JournalStep? FindCause(Exception? thrown) => thrown is null
        ? null
        : Steps.FirstOrDefault(step => step.Reply?.Thrown == thrown) ?? FindCause(thrown.InnerException);

    /// <summary>Whether this run finds out if a change depends on a recorded failure. The call that has ended the last
    /// run may depend on the failures before it, so those keep their place.</summary>
    public bool IsInDoubt(JournalStep failed) => Pages.Doubt switch
    {
        null => false,
        { HasStep: false } => true,
        { IsAlone: true } doubt => failed.Number == doubt.Step,
        var doubt => failed.EndedAfter >= doubt.Step,
    };

    /// <summary>Prepares the pages for the next run, after this one has failed.</summary>
    /// <param name="cause">The call whose failure has ended it; null: that is not known.</param>
    public void Close(JournalStep? cause)
    {
        var hasReplayedInVain = cause is null && Pages.Doubt is null && Steps.Any(step => step.IsReplayedFailure);
        var mayHaveReordered = UnmatchedEffects > 0 && Steps.Any(WasHeldBesideTheCause);
        Trim();
        if (mayHaveReordered)
            Pages.SetDoubt(new(Pages.Doubt) { IsAlone = true });
        else if (cause is not null && steps.GetValueOrDefault(cause.Number)?.Reply is not null)
            Pages.SetDoubt(new() { Step = cause.Number });
        else
            Pages.SetDoubt(hasReplayedInVain ? new() : null);
    }

    /// <summary>Forgets what the next run does not need, and cuts it off the pages. So a journal does not grow with the
    /// runs that fail (E25).</summary>
    private void Trim()
    {
        var entries = Pages.Entries.ToList();
        Replay(entries);
        var head = 1 + entries.FindLastIndex(entry => entry.IsCall && steps.ContainsKey(entry.Step));
        var intents = entries[..head].Where(entry => entry.Intent is not null).Select(entry => entry.Step).ToHashSet();
        var tail = entries[head..].ConvertAll(entry => Shorten(entry, intents));
        var same = tail.TakeWhile((entry, index) => ReferenceEquals(entry, entries[head + index])).Count();
        var needed = 1 + tail.FindLastIndex(entry => entry is not null);
        // The replies that are needed take the place of forgotten entries, if one write can do that.
        var isCut = (same < tail.Count && Pages.TryCut(head + same, [.. tail[same..].OfType<JournalEntry>()]))
            || (needed < tail.Count && Pages.TryCut(head + needed, []));
        if (isCut)
            Replay(Pages.Entries);
    }

    /// <param name="call">The call.</param>
    /// <param name="replaces">A step without an effect, which no longer counts.</param>
    public JournalStep AddRead(CallIdentity call, JournalStep? replaces = null) =>
        AddCall(new() { ReadHash = call.Hash }, call, replaces);

    /// <summary>Adds a call that can change something. Store the journal before sending it.</summary>
    public JournalStep AddIntent(
        Intent intent, CallIdentity call, bool followsOutside = false, JournalStep? replaces = null)
    {
        intent.Hash = call.Hash;
        return AddCall(new() { Intent = intent, FollowsOutside = followsOutside }, call, replaces);
    }

    public void AddReply(JournalStep step, EntityReply reply, int maxBytes = MaxBytes)
    {
        if (Pages.Bytes + reply.CalculateSize() > maxBytes)
        {
            step.End(null, reply.MayHaveEffect, lastStep, replyCount++);
            Append(new() { Step = step.Number, LostReply = reply.MayHaveEffect, IsInOrder = true });
            return;
        }

        // A change that an earlier run has begun after a timeout is now the reaction to this failure.
        var precedesChange = UnmatchedEffects > 0 && step.Intent is not null && !reply.IsDone;
        Record(step, reply, precedesChange);
    }

    /// <summary>Makes the calls that have changed nothing count as changes, so that a later run gets their replies.
    /// </summary>
    public void KeepUnchanged()
    {
        var forgottenFrom = LastEffect;
        var unchanged = Steps.Where(step => step is { Intent: not null, Reply: { IsDone: true, IsUnchanged: true } });
        foreach (var step in unchanged.Where(step => step.EndedAfter >= forgottenFrom).OrderBy(step => step.Position))
            Record(step, new(step.Reply!) { IsUnchanged = false }, precedesChange: true);
    }

    private void Record(JournalStep step, EntityReply reply, bool precedesChange)
    {
        step.End(reply, reply.MayHaveEffect, precedesChange ? step.Number : lastStep, replyCount++);
        var rest = reply.ToByteArray().AsMemory();
        do
        {
            var part = rest[..Math.Min(rest.Length, Pages.MaxPartBytes)];
            rest = rest[part.Length..];
            Append(new()
            {
                Step = step.Number,
                ReplyPart = UnsafeByteOperations.UnsafeWrap(part),
                IsLast = rest.IsEmpty,
                IsInOrder = true,
                PrecedesChange = precedesChange,
            });
        }
        while (!rest.IsEmpty);
    }

    private static bool IsPromptEffect(JournalStep step) => step is { MayHaveEffect: true, FollowsOutside: false };

    private bool WasHeldBesideTheCause(JournalStep step) => step.IsReplayedFailure
        && Pages.Doubt is { HasStep: true } doubt && doubt.Step != step.Number && IsInDoubt(step);

    private JournalStep AddCall(JournalEntry entry, CallIdentity call, JournalStep? replaces)
    {
        entry.Step = lastStep + 1;
        if (replaces is not null)
            entry.Replaces = replaces.Number;
        var sketchBytes = call.Sketch.Length + call.SortedSketch.Length;
        if (Pages.Bytes < MaxSketchedBytes && entry.CalculateSize() + sketchBytes <= Pages.MaxPartBytes)
        {
            entry.Sketch = call.Sketch;
            entry.SortedSketch = call.SortedSketch;
        }

        entry.Times = entry.Intent is null ? null : times?.Take();
        if (entry.Times is not null && entry.CalculateSize() > Pages.MaxPartBytes)
            entry.Times = null;
        Append(entry);
        return Add(entry);
    }

    private JournalStep Add(JournalEntry call)
    {
        lastStep = call.Step;
        var rank = call.Step;
        if (call.HasReplaces && steps.GetValueOrDefault(call.Replaces) is { MayHaveEffect: false } replaced)
        {
            steps.Remove(call.Replaces);
            rank = replaced.Rank;
        }

        return steps[call.Step] = new(call.Step, call.Intent?.Hash ?? call.ReadHash, call.Intent)
        {
            Rank = rank,
            Sketch = call.Sketch,
            SortedSketch = call.SortedSketch,
            FollowsOutside = call.FollowsOutside,
        };
    }

    private void Append(JournalEntry entry)
    {
        if (needsRestartEntry)
            Pages.Append(new() { Restart = true });
        needsRestartEntry = false;
        Pages.Append(entry);
    }

    /// <summary>What the next run needs of an entry that follows the last call that it needs; null: nothing.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="intents">The changes that stay in the pages.</param>
    private JournalEntry? Shorten(JournalEntry entry, HashSet<int> intents)
    {
        if (!entry.IsReply)
            return null;
        if (steps.TryGetValue(entry.Step, out var step))
            return step.EndedAfter >= 0 ? entry : null;
        // A forgotten change would look unfinished without any reply.
        if (!intents.Contains(entry.Step) || entry is { HasReplyPart: true, IsLast: false })
            return null;
        var isShort = entry is { HasLostReply: true, LostReply: false };
        return isShort ? entry : new() { Step = entry.Step, LostReply = false };
    }

    /// <exception cref="InvalidDataException">The entries are damaged.</exception>
    private void Replay(IEnumerable<JournalEntry> entries)
    {
        steps.Clear();
        lastStep = -1;
        using var reply = new MemoryStream();
        foreach (var entry in entries)
        {
            switch (entry.KindCase)
            {
                case JournalEntry.KindOneofCase.ReadHash or JournalEntry.KindOneofCase.Intent:
                    Add(entry);
                    if (entry.Times is { } read)
                        times?.Load(read);
                    break;
                case JournalEntry.KindOneofCase.ReplyPart:
                    reply.Write(entry.ReplyPart.Span);
                    if (entry.IsLast)
                        EndWith(entry, reply);
                    break;
                case JournalEntry.KindOneofCase.LostReply:
                    StepOf(entry).End(null, entry.LostReply, lastStep, replyCount++);
                    break;
                case JournalEntry.KindOneofCase.Restart:
                    ForgetWhatNoEffectDependsOn();
                    break;
                default:
                    throw new InvalidDataException("The journal has an entry that this version does not know.");
            }
        }

        ForgetWhatNoEffectDependsOn();
    }

    private JournalStep StepOf(JournalEntry entry) => steps.GetValueOrDefault(entry.Step)
        ?? throw new InvalidDataException("The journal has a reply without a call.");

    private void EndWith(JournalEntry entry, MemoryStream bytes)
    {
        var reply = EntityReply.Parser.ParseFrom(bytes.GetBuffer(), 0, (int)bytes.Length);
        bytes.SetLength(0);
        var endedAfter = entry.PrecedesChange ? entry.Step : lastStep;
        StepOf(entry).End(reply, reply.MayHaveEffect, endedAfter, replyCount++, entry.IsInOrder);
    }

    private void ForgetWhatNoEffectDependsOn()
    {
        var lastEffect = LastEffect;
        foreach (var step in Steps.Where(step => step.EndedAfter >= lastEffect || step.EndedAfter < 0).ToList())
        {
            // Such a read keeps its place without a reply, or it would take that of a later equal read.
            var isEarlierRead = step.Intent is null && step.Number < lastEffect;
            if (step.IsOpen || isEarlierRead)
                step.Reopen();
            else if (!step.MayHaveEffect)
                steps.Remove(step.Number);
        }
    }
}
