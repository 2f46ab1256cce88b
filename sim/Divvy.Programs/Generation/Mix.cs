using Divvy.Programs.Language;

namespace Divvy.Programs.Generation;

/// <summary>What the programs of one script are made of.</summary>
/// <param name="Enabled">The instructions that they can have.</param>
/// <param name="Favored">Those that all of them have often.</param>
/// <param name="RejectedShare">The share of the values that the projected table rejects.</param>
internal sealed record Mix(List<Op> Enabled, List<Op> Favored, double RejectedShare)
{
    /// <summary>The instructions that they must not have, even as the partners of others.</summary>
    public IReadOnlyList<Op> Excluded { get; init; } = [];
}
