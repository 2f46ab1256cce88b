using System.Text.Json;

namespace Divvy.Programs.Application;

/// <summary>An argument that only its sender can read, as after a deployment that has changed its type.</summary>
public sealed class Unreadable
{
    [ThreadStatic]
    private static bool isSending;

    public int Version
    {
        get;
        init => field = isSending || value == 0 ? value : throw new JsonException($"Version {value} is not supported.");
    }

    /// <summary>Gives a value to code that sends it. Divvy reads it back there, which must succeed.</summary>
    internal static void Send(Action<Unreadable> send)
    {
        isSending = true;
        try
        {
            send(new() { Version = 1 });
        }
        finally
        {
            isSending = false;
        }
    }
}
