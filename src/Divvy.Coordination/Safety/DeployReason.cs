namespace Divvy.Coordination.Safety;

/// <summary>One thing that a <see cref="DeployVerdict"/> rests on.</summary>
/// <param name="Answer">What follows from it alone; with <c>yes</c> it is only worth knowing.</param>
/// <param name="Text">A clause, perhaps with details in parentheses.</param>
/// <param name="Namespace">Null: it is about the store.</param>
/// <param name="Instance">The one that it is about, if any.</param>
public sealed record DeployReason(string Answer, string Text, string? Namespace = null, string? Instance = null);
