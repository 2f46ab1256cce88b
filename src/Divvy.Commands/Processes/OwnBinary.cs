namespace Divvy.Commands.Processes;

/// <summary>How to start this very program again as a child process.</summary>
internal sealed record OwnBinary(string FileName, IReadOnlyList<string> FirstArguments)
{
    /// <summary>How people call this program: through a checkout's script, or a tool by its name.</summary>
    public static string CommandName =>
        Find().FileName == Executable && !OperatingSystem.IsWindows() ? "./divvy" : "divvy";

    private static string Assembly => Path.Combine(AppContext.BaseDirectory, "divvy.dll");

    private static string Executable => Path.ChangeExtension(Assembly, OperatingSystem.IsWindows() ? ".exe" : null);

    /// <summary>Started by its own executable, by that of an installed tool, which lies elsewhere, or by
    /// <c>dotnet divvy.dll</c>.</summary>
    public static OwnBinary Find()
    {
        if (File.Exists(Executable))
            return new OwnBinary(Executable, []);
        var running = Environment.ProcessPath ?? "dotnet";
        return new OwnBinary(running, Path.GetFileNameWithoutExtension(running) == "dotnet" ? [Assembly] : []);
    }
}
