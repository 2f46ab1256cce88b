using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>The calls of earlier runs that this run has not made yet. Not thread-safe.</summary>
internal sealed class UnmatchedSteps
{
    private readonly Dictionary<ByteString, LinkedList<JournalStep>> byHash = [];
    private readonly Dictionary<ulong, LinkedList<JournalStep>> bySubject = [];

    public UnmatchedSteps(IEnumerable<JournalStep> steps)
    {
        foreach (var step in steps)
        {
            byHash.TryAdd(step.Hash, []);
            byHash[step.Hash].AddLast(step);
            // A step whose hash was erased matches nothing.
            if (step.Hash.IsEmpty || CallSketch.SubjectOf(step.Sketch) is not { } subject)
                continue;
            bySubject.TryAdd(subject, []);
            bySubject[subject].AddLast(step);
        }
    }

    /// <summary>Removes the first step of the same call; null: there is none.</summary>
    public JournalStep? Take(CallIdentity call)
    {
        if ((FindByHash(call) ?? FindBySketch(call)) is not { } step)
            return null;
        byHash[step.Hash].Remove(step);
        WithSubjectOf(step.Sketch)?.Remove(step);
        return step;
    }

    /// <summary>The steps that call the same method of the same entity.</summary>
    public LinkedList<JournalStep>? WithSubjectOf(ByteString sketch) =>
        CallSketch.SubjectOf(sketch) is { } subject ? bySubject.GetValueOrDefault(subject) : null;

    /// <summary>Equal bytes are other arguments if an enum was renumbered.</summary>
    private JournalStep? FindByHash(CallIdentity call) => byHash.GetValueOrDefault(call.Hash)?.FirstOrDefault(
        step => step.Sketch.IsEmpty || call.HashedSketch.IsEmpty || CallSketch.Agree(step.Sketch, call.HashedSketch));

    private JournalStep? FindBySketch(CallIdentity call) => WithSubjectOf(call.Sketch)?.FirstOrDefault(
        step => CallSketch.Agree(step.Sketch, step.SortedSketch, call.Sketch, call.SortedSketch));
}
