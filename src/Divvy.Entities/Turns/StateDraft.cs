using Divvy.Client.Storage;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>Keeps a new state with random or time-based default values the same between reads and the first write.
/// </summary>
/// <remarks>A read must not create an entity, or requests for unknown keys would fill the store. So the first read
/// stores a draft that is not listed and expires, and the first write turns it into the state. A turn that calls
/// other entities stores the draft too, for its next run.</remarks>
internal static class StateDraft
{
    private static readonly TimeSpan lastsAfterRead = TimeSpan.FromDays(1);

    /// <summary>Loads the entity's draft into an object that has a new state, or makes that state the draft.</summary>
    /// <returns>The object's state, serialized.</returns>
    public static byte[] Adopt(EntityTurn turn, Entity holder, byte[] fresh)
    {
        var draft = turn.IsReadOnly ? Keep(turn, fresh, outdated: null) : Take(turn);
        if (draft is null || draft.Bytes == fresh || TryLoad(turn, holder, draft))
            return turn.Context.Save(holder)!;
        // The type of the state has changed, and a draft is not worth a migration.
        if (turn.IsReadOnly)
            Keep(turn, fresh, outdated: draft.Bytes);
        return fresh;
    }

    private static bool TryLoad(EntityTurn turn, Entity holder, StoredValue draft)
    {
        try
        {
            holder.Load(new(turn.Key, turn.Type), draft, turn.Context.Store);
            return true;
        }
        catch (ShardStoreException)
        {
            return false;
        }
    }

    /// <summary>Stores the draft unless there is one, and extends its life.</summary>
    private static StoredValue? Keep(EntityTurn turn, byte[] fresh, byte[]? outdated)
    {
        var key = turn.KeyOf(ValueKind.Draft);
        var expiresMs = turn.Context.ExpiryAfter(lastsAfterRead, turn.Key);
        StoredValue? draft = null;
        turn.HasDraft = true;
        var batch = turn.Shard.Write(turn.Key, transaction =>
        {
            var found = transaction.Find(key);
            var isUsable = found is not null && !Resident.AreEqual(found.Bytes, outdated);
            draft = new(isUsable ? found!.Bytes : fresh, expiresMs);
            if (!isUsable || found!.ExpiresMs < expiresMs)
                transaction.Store(key, draft);
        });
        turn.Dependency = batch ?? turn.Dependency;
        return draft;
    }

    private static StoredValue? Take(EntityTurn turn)
    {
        if (turn.IsOfFormerIncarnation)
            return null;
        turn.HasDraft = true;
        turn.Changes.Delete(ValueKind.Draft, "");
        using var view = turn.Shard.View();
        return view.Ahead(turn.KeyOf(ValueKind.Draft));
    }
}
