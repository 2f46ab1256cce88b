namespace Divvy.Coordination.Admin;

/// <summary>One page of a rewrite.</summary>
/// <param name="Scanned">How many values it has looked at.</param>
/// <param name="Rewritten">How many had a former form.</param>
/// <param name="Failed">How many the build could not rewrite.</param>
/// <param name="Cause">One of those, and the reason; empty: there is none.</param>
/// <param name="Next">Where to continue; null: it is complete.</param>
internal sealed record ShapesRewritten(int Scanned, int Rewritten, int Failed, string Cause, string? Next);
