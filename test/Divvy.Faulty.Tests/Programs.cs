using Divvy.TestKit;

namespace Divvy.Faulty.Tests;

internal static class Programs
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    /// <summary>test.sh names a precompiled copy, which starts sooner.</summary>
    private static readonly string command = Environment.GetEnvironmentVariable("DIVVY_TEST_COMMAND") ?? OutputOf("src/Divvy.Cli");

    public static ChildProcess StartFaulty(TempDirectory home, params string[] arguments) =>
        Start(OutputOf("test/Divvy.Faulty"), "Divvy.Faulty", home, arguments);

    public static ChildProcess StartDivvy(TempDirectory home, params string[] arguments) => Start(command, "divvy", home, arguments);

    private static string OutputOf(string project)
    {
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        return Path.Combine(Checkout.Root, project, "bin", configuration, "net11.0");
    }

    private static ChildProcess Start(string directory, string name, TempDirectory home, string[] arguments)
    {
        var path = Path.Combine(directory, $"{name}.dll");
        var variables = new Dictionary<string, string?> { ["AWS_EC2_METADATA_DISABLED"] = "true", ["TMPDIR"] = home.Path };
        return ChildProcess.Start("dotnet", [path, .. arguments], variables, home.Path);
    }
}
