namespace Divvy.WebConsole.Tests.Browsing;

/// <summary>A browser test that runs only if <c>DIVVY_PICTURES</c> names a directory.</summary>
public sealed class PicturesFactAttribute : FactAttribute
{
    public PicturesFactAttribute() =>
        Skip = Folder is null ? "Set DIVVY_PICTURES to a directory to take the pictures." : new BrowserFactAttribute().Skip;

    public static string? Folder => Environment.GetEnvironmentVariable("DIVVY_PICTURES");
}
