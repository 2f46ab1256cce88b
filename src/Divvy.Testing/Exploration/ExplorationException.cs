namespace Divvy.Testing;

/// <summary>A scenario has failed. The message names the faults, and has a timeline of the run.</summary>
public sealed class ExplorationException : Exception
{
    internal ExplorationException(string message, string replay, Exception? cause)
        : base(message, cause) => Replay = replay;

    /// <summary>The line for <see cref="ExplorationOptions.Replay"/>. It is empty if no fault is needed.</summary>
    public string Replay { get; }
}
