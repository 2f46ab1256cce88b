namespace Divvy.Types.Tests.Generation;

/// <summary>Versions of a state that are deployed one after another.</summary>
/// <param name="Change">What differs between them.</param>
/// <param name="Versions">The versions.</param>
internal sealed record History(string Change, params Design[] Versions)
{
    /// <summary>No stored value could be misread, so a rejection is only cautious.</summary>
    public bool IsHarmless { get; init; }

    /// <summary>The last version is the first one's code, down to the names of its types, but one member now stands for another.</summary>
    public (int Member, int StandsFor)? Restored { get; init; }

    /// <summary>A text that a rejection of the last version must have, and the version that follows that advice.</summary>
    public (string Advice, Design Version)? Remedy { get; init; }

    /// <summary>Patterns that a rejection of the last version can have, each with the version that follows that advice. Its conversion
    /// keeps no meaning, so it must only be admitted.</summary>
    public (string Pattern, Design Version)[] Advices { get; init; } = [];
}
