using System.Diagnostics;

namespace Divvy.Entities;

/// <summary>Tells a wait for a lock from the other waits that the runtime reports to a <see cref="RunThread"/>.
/// </summary>
/// <remarks>Any statement can meet a contended lock, for example in a logger. If another branch ran meanwhile,
/// <c>State += Compute()</c> could lose an update. So such a wait keeps its place. Only the stack shows its kind.
/// </remarks>
internal static class LockWaits
{
    /// <summary>The lock's owner can be another branch of the same run, which needs the place to release it.</summary>
    private const int MaxKeptMs = 1000;

    /// <summary>This method, that of the context, and those of the runtime.</summary>
    private const int Frames = 6;

    public static int KeepsPlaceFor(int timeoutMs) => timeoutMs is >= 0 and < MaxKeptMs ? timeoutMs : MaxKeptMs;

    public static bool IsCurrent()
    {
        var methods = new StackTrace().GetFrames().Take(Frames).Select(DiagnosticMethodInfo.Create);
        return methods.Any(method => method?.DeclaringTypeName switch
        {
            "System.Threading.Lock" or "System.Threading.ReaderWriterLockSlim" => true,
            "System.Threading.Monitor" => method.Name.Contains("Enter", StringComparison.Ordinal),
            _ => false,
        });
    }
}
