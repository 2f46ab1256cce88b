namespace Divvy.Commands.Output;

/// <summary>A command ends with a code and one message for people: what failed, on which object, what to do
/// next.</summary>
internal sealed class CommandException(ExitCode code, string message, Exception? inner = null)
    : Exception(message, inner)
{
    public ExitCode Code { get; } = code;

    /// <summary>Turns an invalid argument into a usage error.</summary>
    public static T Checked<T>(Func<T> make)
    {
        try
        {
            return make();
        }
        catch (ArgumentException failure)
        {
            throw new CommandException(ExitCode.Usage, failure.Message, failure);
        }
    }

    /// <summary>Turns a failure to write to a path that the user gave into <paramref name="error"/> and its cause.
    /// </summary>
    public static T Writing<T>(string error, Func<T> write)
    {
        try
        {
            return write();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandException(ExitCode.Failed, $"{error}: {failure.Message}", failure);
        }
    }
}
