namespace Divvy.Lab.Experiments;

/// <summary>The settings of .NET for a lab's processes.</summary>
internal static class LabRuntime
{
    private const string CallCounting = "DOTNET_TC_CallCounting";

    /// <summary>Keeps the runtime from compiling busy methods again, unless the user has set that variable. A dozen new
    /// processes that do so on one machine take half of two processors for minutes, so that no phase is undisturbed.
    /// </summary>
    public static IReadOnlyDictionary<string, string> WithoutRecompiling { get; } = new Dictionary<string, string>
    {
        [CallCounting] = Environment.GetEnvironmentVariable(CallCounting) ?? "0",
    };
}
