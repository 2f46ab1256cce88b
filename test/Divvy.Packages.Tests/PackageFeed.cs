using Divvy.TestKit;

namespace Divvy.Packages.Tests;

/// <summary>All packages of this checkout in a folder, and a place outside of it where they are installed from
/// there.</summary>
public sealed class PackageFeed : IAsyncLifetime
{
    private static readonly TimeSpan longest = TimeSpan.FromMinutes(8);

    /// <summary>Where test.sh has put the packages, if it runs the tests.</summary>
    private static readonly string? packed = System.Environment.GetEnvironmentVariable("DIVVY_TEST_FEED");

    private readonly TempDirectory directory = new("packages");

    /// <summary>The folder with the packages.</summary>
    public string Folder => packed ?? directory.File("feed");

    /// <summary>What every process here is started with: no package of Divvy is taken from, or left in, the user's
    /// folders, which may hold an earlier build of the same version.</summary>
    public Dictionary<string, string?> Environment { get; } = [];

    public async Task InitializeAsync()
    {
        if (packed is null)
            await RunAsync(Repository("eng/pack.sh"), [Folder]);
        Environment["NUGET_FALLBACK_PACKAGES"] = LinkOtherPackages();
        Environment["NUGET_PACKAGES"] = directory.File("cache");
        Environment["DOTNET_CLI_HOME"] = directory.Path;
        Environment["AWS_EC2_METADATA_DISABLED"] = "true";
        await File.WriteAllTextAsync(
            directory.File("nuget.config"),
            $"""<configuration><packageSources><add key="divvy" value="{Folder}" /></packageSources></configuration>""");
        await RunAsync("dotnet", "new", "install", Directory.GetFiles(Folder, "Divvy.Templates.*.nupkg").Single());
    }

    public Task DisposeAsync()
    {
        directory.Dispose();
        return Task.CompletedTask;
    }

    /// <summary>A folder for an application; made by whoever uses it.</summary>
    public string Place(string name) => directory.File(name);

    /// <summary>Runs a command to its end, in the directory above all applications.</summary>
    public async Task<string> RunAsync(string program, params string[] arguments)
    {
        await using var child = ChildProcess.Start(program, arguments, Environment, directory.Path);
        var code = await child.WaitForExitAsync(longest);
        code.ShouldBe(0, $"{program} {string.Join(' ', arguments)}\n{child.Tail(40)}");
        return string.Join('\n', child.Lines);
    }

    /// <summary>Returns a directory with links to the user's cached packages, except Divvy's, so that none is downloaded again.</summary>
    private string LinkOtherPackages()
    {
        var links = Directory.CreateDirectory(directory.File("others")).FullName;
        var home = System.Environment.GetFolderPath(System.Environment.SpecialFolder.UserProfile);
        var cache = new DirectoryInfo(System.Environment.GetEnvironmentVariable("NUGET_PACKAGES") ?? Path.Combine(home, ".nuget", "packages"));
        foreach (var package in cache.Exists ? cache.GetDirectories() : [])
        {
            if (!package.Name.StartsWith("divvy", StringComparison.Ordinal))
                Directory.CreateSymbolicLink(Path.Combine(links, package.Name), package.FullName);
        }
        return links;
    }

    public static string Repository(string path) => Path.Combine(Checkout.Root, path);
}
