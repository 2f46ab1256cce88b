namespace Divvy.Client.Shapes;

/// <summary>A value cannot be stored yet, because a version that is still running could not read it.</summary>
/// <param name="path">The member that has it.</param>
internal sealed class TooWideException(string path) : NotSupportedException(
    $"Instances of an older version are running, and could not read this value of {path}. It can be stored when they"
        + " have stopped.");
