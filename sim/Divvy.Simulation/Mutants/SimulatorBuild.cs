using System.Diagnostics;

namespace Divvy.Simulation.Mutants;

/// <summary>Builds the simulator of a workspace, and runs the other commands that mutants need.</summary>
/// <param name="dotnet">The command that builds.</param>
internal sealed class SimulatorBuild(string dotnet)
{
    private const string Simulator = "sim/Divvy.Simulation";
    private const string WithoutAnalyzers = "-p:RunAnalyzers=false";

    private static readonly TimeSpan limit = TimeSpan.FromMinutes(20);

    /// <summary>Where a build of all puts the program.</summary>
    public static string Output(string place) => OutputOf(place, Simulator);

    public static string OutputOf(string place, string project) => Path.Combine(place, project, "bin", "Release", "net11.0");

    /// <summary>Names the commit of a checkout, with "-dirty" if it has changes.</summary>
    public static async Task<string> DescribeCommitAsync(string root, CancellationToken cancellationToken)
    {
        var (code, output) = await RunAsync("git", root, ["describe", "--always", "--dirty", "--exclude=*"], cancellationToken).ConfigureAwait(false);
        return code == 0 ? output.Trim() : "unknown";
    }

    /// <summary>Builds the simulator and all that it needs. Returns the compiler's errors; null: there are none.</summary>
    public Task<string?> AllAsync(string place, CancellationToken cancellationToken) => ProjectAsync(place, Simulator, cancellationToken);

    /// <summary>Builds a project and all that it needs. Returns the compiler's errors; null: there are none.</summary>
    public Task<string?> ProjectAsync(string place, string project, CancellationToken cancellationToken) =>
        BuildAsync(place, [project], cancellationToken);

    /// <summary>Builds only the projects that a mutant touches, in the order in which it names them, and returns the
    /// libraries. Their callers are as they were, so this is for mutants that are known to compile.</summary>
    public async Task<(IReadOnlyList<string> Libraries, string? Errors)> TouchedAsync(
        string place, Mutant mutant, CancellationToken cancellationToken)
    {
        var libraries = new List<string>();
        foreach (var project in mutant.Edits.Select(edit => string.Join('/', edit.Path.Split('/')[..2])).Distinct())
        {
            var library = project == "src/Divvy.Cli" ? "divvy.dll" : $"{Path.GetFileName(project)}.dll";
            // A project that the simulator does not use has not been built with its references yet.
            string[] alone = File.Exists(Path.Combine(Output(place), library)) ? ["--no-dependencies", "--no-restore"] : [];
            if (await BuildAsync(place, [project, .. alone], cancellationToken).ConfigureAwait(false) is { } errors)
                return (libraries, errors);
            libraries.Add(Path.Combine(OutputOf(place, project), library));
        }

        return (libraries, null);
    }

    /// <summary>Runs the test <c>Class.Method</c> of a built assembly, and returns the runner's output.</summary>
    public async Task<string> TestAsync(string place, string assembly, string test, CancellationToken cancellationToken)
    {
        string[] hang = ["--blame-hang-timeout", "1m", "--blame-hang-dump-type", "none"];
        string[] arguments = ["test", assembly, "--nologo", "--filter", $"FullyQualifiedName~.{test}", "--results-directory", $"{assembly}.results", .. hang];
        return (await RunAsync(dotnet, place, arguments, cancellationToken).ConfigureAwait(false)).Output;
    }

    private static async Task<(int Code, string Output)> RunAsync(string program, string place, string[] arguments, CancellationToken cancellationToken)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = place,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["DOTNET_CLI_UI_LANGUAGE"] = "en" },
        };
        using var process = Process.Start(start)!;
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        over.CancelAfter(limit);
        try
        {
            var errors = process.StandardError.ReadToEndAsync(over.Token);
            var output = await process.StandardOutput.ReadToEndAsync(over.Token).ConfigureAwait(false);
            output += await errors.ConfigureAwait(false);
            await process.WaitForExitAsync(over.Token).ConfigureAwait(false);
            return (process.ExitCode, output);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            cancellationToken.ThrowIfCancellationRequested();
            return (-1, $"error : '{program} {arguments[0]}' did not end within {limit.TotalMinutes} minutes");
        }
    }

    private static string Shorten(string output, string place)
    {
        var lines = output.Split('\n').Select(line => line.Trim().Replace(place + "/", "", StringComparison.Ordinal));
        return string.Join('\n', lines.Where(line => line.Contains("error ", StringComparison.Ordinal)).Distinct());
    }

    private async Task<string?> BuildAsync(string place, string[] what, CancellationToken cancellationToken)
    {
        // With the commit's hash, every commit would compile everything again.
        string[] options = ["-c", "Release", "--nologo", "-v", "quiet", WithoutAnalyzers, "-p:EnableSourceControlManagerQueries=false"];
        var (code, output) = await RunAsync(dotnet, place, ["build", .. what, .. options], cancellationToken).ConfigureAwait(false);
        return code == 0 ? null : Shorten(output, place);
    }
}
