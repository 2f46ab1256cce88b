namespace Divvy.WebConsole.Tests.Browsing;

/// <summary>A fact that needs Chromium; skipped, with a reason that cannot be overlooked, without it.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class BrowserFactAttribute : FactAttribute
{
    public BrowserFactAttribute() =>
        Skip = Chromium.Program is null ? "THE CONSOLE IS NOT TESTED IN A BROWSER: chromium is missing on the PATH" : null;
}
