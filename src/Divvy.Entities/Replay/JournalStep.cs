using Divvy.Entities.Protocol;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>One call in a <see cref="Journal"/>.</summary>
/// <param name="number">Identifies it in the journal's entries.</param>
/// <param name="hash">Identifies its target, method and arguments.</param>
/// <param name="intent">Null: it only reads.</param>
internal sealed class JournalStep(int number, ByteString hash, Intent? intent)
{
    public int Number => number;

    /// <summary>Orders equal calls. A call that is made again keeps its rank.</summary>
    public int Rank { get; init; }

    public ByteString Hash => hash;

    /// <summary>Its <see cref="CallSketch"/>; empty: it has none.</summary>
    public ByteString Sketch { get; init; } = ByteString.Empty;

    /// <inheritdoc cref="CallIdentity.SortedSketch"/>
    public ByteString SortedSketch { get; init; } = ByteString.Empty;

    /// <summary>Its run had also waited for something else than a reply, so a later run may take long to make it.
    /// </summary>
    public bool FollowsOutside { get; init; }

    public Intent? Intent => intent;

    /// <summary>Null: no reply is recorded, or it was too large.</summary>
    public EntityReply? Reply { get; private set; }

    /// <summary>The call has ended, but its reply did not fit into the journal.</summary>
    public bool IsLost { get; private set; }

    /// <summary>The last step that had begun when the code got its reply; -1: it has not ended.</summary>
    public int EndedAfter { get; private set; } = -1;

    /// <summary>Orders the replies.</summary>
    public int Position { get; private set; }

    /// <summary>False: a released version has recorded the reply when it arrived.</summary>
    public bool IsInOrder { get; private set; }

    public bool MayHaveEffect { get; private set; } = intent is not null;

    /// <summary>Whether it has taken effect is not known, so a later run may send it again.</summary>
    public bool IsOpen => MayHaveEffect && !IsLost && Reply?.IsDone != true;

    /// <summary>This run has got the failure of an earlier one.</summary>
    public bool IsReplayedFailure { get; set; }

    public void End(EntityReply? reply, bool mayHaveEffect, int lastStep, int position, bool isInOrder = true)
    {
        EndedAfter = lastStep;
        IsInOrder = isInOrder;
        Position = position;
        Reply = reply;
        IsLost = reply is null;
        MayHaveEffect = intent is not null && mayHaveEffect;
    }

    /// <summary>Forgets the reply of a read, or a failure whose outcome is unknown.</summary>
    public void Reopen()
    {
        Reply = null;
        IsLost = false;
        EndedAfter = -1;
    }
}
