namespace Divvy.Server;

/// <summary>Thrown when a server cannot start or continue. The message describes the failure and the fix.</summary>
public sealed class ShardServerException : Exception
{
    public ShardServerException(
        ServerProblem problem, string message, Exception? inner = null, params IReadOnlyList<string> settings)
        : base(message, inner)
    {
        Problem = problem;
        Settings = settings;
    }

    public ServerProblem Problem { get; }

    /// <summary>The property names of the options to change.</summary>
    public IReadOnlyList<string> Settings { get; }
}
