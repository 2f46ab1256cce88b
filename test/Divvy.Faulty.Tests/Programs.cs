using Divvy.TestKit;

namespace Divvy.Faulty.Tests;

internal static class Programs
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    public static ChildProcess StartFaulty(TempDirectory home, params string[] arguments) => Start("test/Divvy.Faulty", "Divvy.Faulty", home, arguments);

    public static ChildProcess StartDivvy(TempDirectory home, params string[] arguments) => Start("src/Divvy.Cli", "divvy", home, arguments);

    private static ChildProcess Start(string project, string name, TempDirectory home, string[] arguments)
    {
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        var path = Path.Combine(Checkout.Root, project, "bin", configuration, "net10.0", $"{name}.dll");
        var variables = new Dictionary<string, string?> { ["AWS_EC2_METADATA_DISABLED"] = "true", ["TMPDIR"] = home.Path };
        return ChildProcess.Start("dotnet", [path, .. arguments], variables, home.Path);
    }
}
