namespace Divvy.Ownership.Layout;

/// <summary>One reason why a namespace is paused: an operator's command, an export, or an import.</summary>
/// <param name="Id">Higher than that of every earlier hold of the namespace.</param>
/// <param name="Writes">Whether the application's writes are rejected. Timers and messages always wait.</param>
/// <param name="UntilMs">The Unix time at which it ends unless it is renewed; null: an operator ends it.</param>
/// <param name="Import">The file of its import; null: it is of none.</param>
internal sealed record PauseHold(long Id, bool Writes, long? UntilMs = null, string? Import = null)
{
    /// <summary>The <see cref="UntilMs"/> of an import that has changed some values, and has not finished. The values
    /// are then a mix of two states (D10).</summary>
    public const long UntilImported = long.MaxValue;

    /// <summary>The Unix time at which its import has last shown that it runs; null: it is of none.</summary>
    public long? SeenMs { get; init; }
}
