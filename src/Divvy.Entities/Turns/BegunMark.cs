using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>The value that says which turn of an entity has begun to change other entities, and what runs it again
/// (E33 in docs/design/entities.md). It is stored with the turn's journal, and removed by its last commit.</summary>
/// <remarks>Whatever turn finds the mark runs the interrupted one first. The mark is also due, so the next owner's
/// first scan finishes that turn even if no other one comes.</remarks>
internal static class BegunMark
{
    /// <summary>For how long an outage can last without the loss of an interrupted call.</summary>
    public static readonly TimeSpan Life = TimeSpan.FromDays(7);

    public static readonly string Word = ValueKinds.WordOf(ValueKind.Begun);

    /// <summary>Further parts are left to expire.</summary>
    private const int MaxRemovedParts = 8;

    /// <summary>More than the rest of the mark needs.</summary>
    private const int Framing = 512;

    public static StateKey KeyOf(EntityTurn turn) => turn.KeyOf(ValueKind.Begun);

    /// <summary>The values of a turn's mark, in the order in which they must be stored.</summary>
    public static List<(StateKey Key, StoredValue Value)> Describe(EntityTurn turn, string journal)
    {
        var context = turn.Context;
        var request = turn.Source.ToRequest(turn).ToByteArray();
        var build = context.Transport.Shapes.Hosted?.BuildHash ?? 0;
        var mark = new BegunTurn { Journal = journal, Seed = turn.Source.Seed, Build = build };
        List<(StateKey, StoredValue)> values = [];
        if (request.Length + Framing <= context.Store.MaxValueBytes)
        {
            mark.Request = UnsafeByteOperations.UnsafeWrap(request);
        }
        else
        {
            foreach (var part in request.Chunk(context.Store.MaxValueBytes))
                values.Add((KeyOfPart(turn, mark.Parts++), new(part, context.ExpiryAfter(Life, turn.Key))));
        }

        if (turn is { HasDraft: true, StartState.Loaded: { } draft })
            values.Add((turn.KeyOf(ValueKind.Draft), new(draft, context.ExpiryAfter(Life, turn.Key))));
        values.Add((KeyOf(turn), StoredValue.Due(mark.ToByteArray(), DueTimes.AtOnce(context.NowMs))));
        return values;
    }

    /// <summary>Null: nothing is left to run, because an earlier version has ended the turn, or it has expired.
    /// </summary>
    public static (EntityRequest Request, BegunTurn Mark)? Read(EntityTurn turn)
    {
        using var view = turn.Shard.View();
        if (view.Ahead(KeyOf(turn)) is not { } stored)
            return null;
        var mark = BegunTurn.Parser.ParseFrom(stored.Memory.Span);
        if (view.Ahead(new StoredJournal(turn.Key, mark.Journal).PageAt(0)) is null)
            return null;
        using var request = new MemoryStream();
        request.Write(mark.Request.Span);
        for (var index = 0; index < mark.Parts; index++)
        {
            if (view.Ahead(KeyOfPart(turn, index)) is not { } part)
                return null;
            request.Write(part.Memory.Span);
        }

        return (EntityRequest.Parser.ParseFrom(request.ToArray()), mark);
    }

    /// <summary>Whether the mark is older than the journal of a call gets.</summary>
    public static bool HasExpired(EntityTurn turn)
    {
        using var view = turn.Shard.View();
        var nowMs = turn.Context.NowMs;
        return view.Ahead(KeyOf(turn))?.DueMs is { } dueMs
            && nowMs - DueTimes.RankOf(dueMs, nowMs) >= Life.TotalMilliseconds;
    }

    /// <summary>An import that has deleted the mark of a running turn has also taken back the calls of that turn.
    /// </summary>
    /// <exception cref="ShardStoreException">The turn must start again.</exception>
    public static void ThrowIfRemoved(EntityTurn turn, ShardTransaction transaction)
    {
        if ((turn.IsResumed || turn.Calls?.IsMarkStored == true) && !transaction.Contains(KeyOf(turn)))
            throw new ShardStoreException(ShardStoreFailure.Unavailable, "An operator has replaced the entity.");
    }

    public static void Remove(EntityTurn turn, ShardTransaction transaction)
    {
        if (transaction.Find(KeyOf(turn)) is not { } stored)
            return;
        var parts = BegunTurn.Parser.ParseFrom(stored.Memory.Span).Parts;
        transaction.Remove(KeyOf(turn));
        for (var index = 0; index < Math.Min(parts, MaxRemovedParts); index++)
            transaction.Remove(KeyOfPart(turn, index));
    }

    private static StateKey KeyOfPart(EntityTurn turn, int index) => turn.KeyOf(ValueKind.Begun, $"{index}");
}
