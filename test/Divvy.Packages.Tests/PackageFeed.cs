using Divvy.TestKit;

namespace Divvy.Packages.Tests;

/// <summary>All packages of this checkout in a folder, and a place outside of it where they are installed from
/// there.</summary>
public sealed class PackageFeed : IAsyncLifetime
{
    private static readonly TimeSpan longest = TimeSpan.FromMinutes(8);

    private readonly TempDirectory directory = new("packages");

    /// <summary>The folder with the packages.</summary>
    public string Folder => directory.File("feed");

    /// <summary>What every process here is started with: nothing is taken from, or left in, the user's folders, where a
    /// package of the same version may be that was built before.</summary>
    public Dictionary<string, string?> Environment { get; } = [];

    public async Task InitializeAsync()
    {
        await RunAsync(Repository("eng/pack.sh"), [Folder]);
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

    public static string Repository(string path) => Path.Combine(Checkout.Root, path);
}
