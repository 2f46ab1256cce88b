using Divvy.TestKit;

namespace Divvy.Simulation.Tests.Commands;

/// <summary>The simulator as a process of its own: whole runs need a thread pool of one thread.</summary>
internal static class SimulatorProcess
{
    /// <summary>Runs it to its end. Returns its exit code and all that it printed.</summary>
    public static async Task<(int ExitCode, string Output)> RunAsync(TimeSpan limit, params string[] arguments)
    {
        // The simulator optimizes all its code at once, which pays only for a file of seeds.
        var isShort = !arguments.Any(File.Exists);
        Dictionary<string, string?> environment = isShort ? new() { ["DOTNET_TC_QuickJit"] = "1" } : [];
        await using var simulator = ChildProcess.Start(Path.Combine(AppContext.BaseDirectory, "divvy-sim"), arguments, environment);
        var exitCode = await simulator.WaitForExitAsync(limit);
        return (exitCode, string.Join('\n', simulator.Lines));
    }
}
