using System.Diagnostics;

namespace Divvy.Lab.Measurement;

/// <summary>Measures the <see cref="ProcessorUse"/> since its creation. Only Linux tells; elsewhere it finds an idle
/// machine.</summary>
internal sealed class ProcessorMeter
{
    private readonly long start = Stopwatch.GetTimestamp();
    private readonly (TimeSpan Lab, TimeSpan All) before = Look();

    public ProcessorUse Read()
    {
        var elapsed = Stopwatch.GetElapsedTime(start);
        var now = Look();
        var lab = Math.Max(0, (now.Lab - before.Lab) / elapsed);
        var all = (now.All - before.All) / elapsed;
        var processors = OperatingSystem.IsLinux() ? ProcessorTime.CountProcessors() : Environment.ProcessorCount;
        return new ProcessorUse(lab, Math.Max(0, all - lab), processors, Environment.ProcessorCount);
    }

    private static (TimeSpan Lab, TimeSpan All) Look() => OperatingSystem.IsLinux()
        ? (ProcessorTime.OfTree(Environment.ProcessId), ProcessorTime.OfMachine() + ProcessorTime.Stolen())
        : default;
}
