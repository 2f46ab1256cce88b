using Divvy.Entities.Generator;
using Divvy.TestKit;

namespace Divvy.Packages.Tests.Programs;

/// <summary>Builds web applications of one source file with Program.proj.</summary>
internal static class TestProgram
{
    private const string Here = "test/Divvy.Packages.Tests/Programs";

    /// <summary>The option for a program that runs on another platform, or is trimmed.</summary>
    public static string Portable { get; } = $"-p:Assemblies={Stage.PortableAssemblies}";

    /// <summary>Builds a program of this directory and returns its executable.</summary>
    public static Task<string> BuildAsync(TempDirectory folder, string name) => BuildAsync(folder, name, SourceOf(name));

    /// <summary>Builds it as the package Divvy.Sdk does: with its global usings and its source generator.</summary>
    public static Task<string> BuildWithEntitiesAsync(TempDirectory folder, string name) =>
        BuildAsync(folder, name, SourceOf(name), WithEntities);

    /// <summary>The options for <see cref="BuildWithEntitiesAsync"/>.</summary>
    public static string[] WithEntities =>
    [
        $"-p:DivvySdk={PackageFeed.Repository("src/Divvy.Sdk/buildTransitive/Divvy.Sdk.props")}",
        $"-p:Generator={typeof(EntityGenerator).Assembly.Location}",
    ];

    public static string SourceOf(string name) => $"{Here}/{name}.txt";

    /// <summary>Returns the executable, without the extension that it has on Windows.</summary>
    public static async Task<string> BuildAsync(TempDirectory folder, string name, string source, params string[] options)
    {
        await using var build = StartBuild(folder, name, source, options);
        (await build.WaitForExitAsync(Stage.Patience)).ShouldBe(0, build.Tail(40));
        return folder.File($"bin/{name}");
    }

    public static ChildProcess StartBuild(TempDirectory folder, string name, string source, string[] options)
    {
        var project = Path.Combine(Directory.CreateDirectory(folder.File(name)).FullName, $"{name}.csproj");
        File.Copy(PackageFeed.Repository($"{Here}/Program.proj"), project);
        return ChildProcess.Start("dotnet",
        [
            "build", project, "-c", "Release", "--nologo", "-o", folder.File("bin"),
            $"-p:Source={PackageFeed.Repository(source)}", $"-p:Assemblies={Path.GetDirectoryName(Stage.Divvy)}", .. options,
        ]);
    }
}
