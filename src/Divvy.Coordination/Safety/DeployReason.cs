namespace Divvy.Coordination.Safety;

/// <summary>One reason for a <see cref="DeployVerdict"/>.</summary>
/// <param name="Answer">What follows from it alone; with <c>yes</c> it is only worth knowing, and with
/// <see cref="Warning"/> it needs attention but does not block a deployment.</param>
/// <param name="Text">A clause, perhaps with details in parentheses.</param>
/// <param name="Namespace">Null: it is about the store.</param>
/// <param name="Instance">The one that it is about, if any.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DeployReason(string Answer, string Text, string? Namespace = null, string? Instance = null)
{
    /// <summary>An <see cref="Answer"/> that only reasons have. It counts as <c>yes</c> for the verdict.</summary>
    public const string Warning = "warning";

    /// <summary>The page of the console that explains it; null: that of its instance, namespace or store.</summary>
    internal string? Page { get; init; }
}
