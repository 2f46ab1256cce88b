using System.Collections.Immutable;

namespace Divvy.Core.Assignment;

/// <summary>The steps of a split or a merge, or why there are none.</summary>
/// <param name="Steps">To commit in one transaction, all or none; empty: none.</param>
/// <param name="Refusal">Why not.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SuccessionOutcome(ImmutableArray<RecordStep> Steps, StepRefusal Refusal)
{
    public bool IsStep => !Steps.IsEmpty;

    public static implicit operator SuccessionOutcome(StepRefusal refusal) => FromStepRefusal(refusal);

    public static SuccessionOutcome FromStepRefusal(StepRefusal refusal) => new([], refusal);
}
