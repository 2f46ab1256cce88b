namespace Divvy.Commands.Processes;

/// <summary>Log phrases that a parent process, a script or a person waits for.</summary>
internal static class ReadyPhrases
{
    /// <summary>Every instance of <c>divvy client</c> has a session.</summary>
    public const string Instances = "All instances are registered";

    /// <summary>A supervised <c>divvy load</c> has begun to send requests.</summary>
    public const string Load = "The load has begun";
}
