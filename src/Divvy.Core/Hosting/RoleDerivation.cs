using Divvy.Core.Assignment;
using Divvy.Core.Identity;

namespace Divvy.Core.Hosting;

/// <summary>What a session is to a shard, read off one version of the shard's record and nothing else: level-triggered,
/// so that any server can derive it at any time, again, and to a session that has just reconnected (R11).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RoleDerivation
{
    /// <summary>The role of one session. Never null: a session the record does not name has the role none, which names
    /// the current owner.</summary>
    public static RoleAssignment Derive(in VersionedShard shard, SessionRef session, ISessionDirectory sessions)
    {
        ArgumentNullException.ThrowIfNull(sessions);
        var record = shard.Record;
        var role = RoleOf(record, session);
        if (role == ShardRole.Activating && !sessions.WaitsToServe(session))
        {
            role = ShardRole.Active;
        }

        var served = record.Former is { } former && former.Session == session ? former.Generation : default;
        SessionRef? forwardTo = role switch
        {
            ShardRole.Yielding => record.Next ?? record.Owner,
            ShardRole.None or ShardRole.Standby or ShardRole.Preparing or ShardRole.Prepared
                when record.Phase != ShardPhase.Closing => record.Owner,
            _ => null,
        };
        var address = forwardTo is { } target ? sessions.AddressOf(target) : null;
        // An owner that never served passes on what it got, but for who gave it.
        var countsHandOver = role is ShardRole.Active or ShardRole.Activating
            || (role == ShardRole.Yielding && record.Owner == session && record.IsUntouched
                && record.Next != record.Former?.Session);
        var handedOverAt = countsHandOver ? record.HandedOverAt : Revision.None;
        // Who yielded keeps the shard in the generation it had, until the next owner serves (R23).
        var generation = role == ShardRole.Yielding && record.Owner != session ? served : record.Generation;
        return new RoleAssignment(
            record.Shard, shard.Revision, role, generation, record.Range, forwardTo, address, handedOverAt,
            record.Reason)
        {
            Parents = record.Parents,
            Inherits = record.Inherits && record.Owner == session,
            ServedIn = served,
        };
    }

    /// <summary>The role every session has to a shard whose record was deleted at this revision.</summary>
    public static RoleAssignment Deleted(ShardRecord last, Revision deletedAt)
    {
        ArgumentNullException.ThrowIfNull(last);
        return new RoleAssignment(
            last.Shard, deletedAt, ShardRole.None, last.Generation, last.Range, null, null, Revision.None, "removed");
    }

    /// <summary>Returns only the session's role in the record.</summary>
    public static ShardRole RoleOf(ShardRecord record, SessionRef session)
    {
        ArgumentNullException.ThrowIfNull(record);
        if (record.Owner == session)
        {
            return record.Phase switch
            {
                ShardPhase.Yielding => ShardRole.Yielding,
                ShardPhase.Closing => ShardRole.Closing,
                ShardPhase.Activating => ShardRole.Activating,
                _ => ShardRole.Active,
            };
        }

        if (record.Next == session)
        {
            return record.Phase == ShardPhase.Yielding ? ShardRole.Prepared : ShardRole.Preparing;
        }

        if (record.Former?.Session == session)
        {
            return ShardRole.Yielding;
        }

        return record.Standbys.Contains(session) ? ShardRole.Standby : ShardRole.None;
    }
}
