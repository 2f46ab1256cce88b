using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

/// <summary>Part of every measured application. On SIGHUP it writes the bytes that it has allocated to a file.</summary>
internal static class Allocations
{
    private static PosixSignalRegistration? registration;

    [ModuleInitializer]
    internal static void Register() => registration ??= PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
    {
        signal.Cancel = true;
        File.WriteAllText($"allocated-{Environment.ProcessId}", $"{GC.GetTotalAllocatedBytes()}\n");
    });
}
