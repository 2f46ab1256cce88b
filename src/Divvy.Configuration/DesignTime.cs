using System.Reflection;

namespace Divvy.Configuration;

/// <summary>Detects a tool that runs the application's startup code only to inspect its services. Divvy then starts
/// nothing, and needs no settings for a cluster, a database or a stream.</summary>
internal static class DesignTime
{
    /// <summary>Whether the process is a generator of OpenAPI documents, or a tool of Entity Framework. These tools set
    /// no flag, but they are the entry assembly.</summary>
    public static bool IsActive { get; } = Assembly.GetEntryAssembly()?.GetName().Name
        is "GetDocument.Insider" or "dotnet-swagger" or "ef" or "efbundle";

    /// <summary>Replaces the configured servers. No such host can exist.</summary>
    public static Uri Server => new("http://design-time.invalid");
}
