using System.CommandLine;
using Divvy.TestKit;
using Divvy.Torture;

namespace Divvy.Soak;

/// <summary>The command line of the soak.</summary>
public static class SoakCommand
{
    public const int Passed = 0;
    public const int Failed = 1;
    public const int BadArguments = 2;
    public const int Interrupted = 130;

    private static readonly Option<string> engine = new("--engine")
    {
        Description = "What keeps the values. The soak starts its own PostgreSQL.",
        HelpName = "embedded|postgres",
        DefaultValueFactory = _ => "embedded",
    };

    private static readonly Option<TimeSpan?> duration = Duration("--duration", "No round begins after this time, such as 90s, 30m or 2h. Default: 30m.");
    private static readonly Option<TimeSpan?> roundLength = Duration("--round-length", "How long a round starts programs and faults. Default: 20s.");
    private static readonly Option<int> seed = OptionParsers.Count("--seed", 1, int.MaxValue, "Chooses the cluster's settings and the first script. Each round takes the next seed, and they repeat every 50 minutes.");
    private static readonly Option<int> programs = OptionParsers.Count("--programs", 150, 100_000, "The number of programs in a round.");
    private static readonly Option<FileInfo> node = Executable("--node", "The build of Divvy.Programs.Node to test. Default: the one beside this program.");
    private static readonly Option<FileInfo> previous = Executable("--previous", "An earlier build to start on. The nodes are then upgraded and rolled back in turn.");
    private static readonly Option<bool> survivor = new("--survivor") { Description = "Never stop the first node, and measure only its process, so that a slow leak shows." };
    private static readonly Option<DirectoryInfo> artifacts = new("--artifacts") { Description = "Where failed rounds are kept. Default: artifacts/soak." };
    private static readonly Option<bool> keepGoing = new("--keep-going") { Description = "Continue after a failed round." };

    public static async Task<int> InvokeAsync(string[] args, TextWriter output, TextWriter error)
    {
        var root = new RootCommand(
            "Runs generated programs on three node processes while it kills, freezes and partitions them, and checks the"
            + " outcomes against the model. Exits with 1 if a round fails or a resource grows after the first hour, and with 2 if an argument is invalid.")
        {
            engine, duration, seed, roundLength, programs, node, previous, survivor, artifacts, keepGoing,
        };
        root.SetAction(async (parsed, cancellationToken) =>
        {
            var options = Read(parsed);
            if (Prepare(options) is { } problem)
                return Reject(problem);
            if (!await new SoakRun(options, output).RunAsync(cancellationToken))
                return Failed;
            return cancellationToken.IsCancellationRequested ? Interrupted : Passed;
        });
        var parsed = root.Parse(args);
        if (parsed.Errors.Count > 0)
            return Reject(parsed.Errors[0].Message);
        return await parsed.InvokeAsync(new InvocationConfiguration { Output = output, ProcessTerminationTimeout = Eventually.Patience });

        int Reject(string problem)
        {
            error.WriteLine($"Divvy.Soak: {problem}");
            return BadArguments;
        }
    }

    private static SoakOptions Read(ParseResult parsed) => new(
        Engine: parsed.GetValue(engine)!,
        Seed: (ulong)parsed.GetValue(seed),
        Duration: parsed.GetValue(duration) ?? TimeSpan.FromMinutes(30),
        RoundLength: parsed.GetValue(roundLength) ?? TimeSpan.FromSeconds(20),
        Programs: parsed.GetValue(programs),
        Node: parsed.GetValue(node)?.FullName ?? Path.Combine(AppContext.BaseDirectory, "Divvy.Programs.Node"),
        Previous: parsed.GetValue(previous)?.FullName,
        HasSurvivor: parsed.GetValue(survivor),
        Artifacts: parsed.GetValue(artifacts)?.FullName ?? Path.GetFullPath("artifacts/soak"),
        KeepGoing: parsed.GetValue(keepGoing));

    /// <summary>Creates the directory for artifacts. Returns why the soak cannot run, or null.</summary>
    private static string? Prepare(SoakOptions options)
    {
        if (options.Engine is not ("embedded" or "postgres"))
            return $"'{options.Engine}' is not an engine: use embedded or postgres.";
        if (options is { HasSurvivor: true, Previous: not null })
            return "--survivor excludes --previous, because an upgrade stops every node.";
        if (options.HasDatabase && InstalledFactAttribute.Find("initdb") is null)
            return "PostgreSQL is not installed: run eng/install-peers.sh.";
        if (InstalledFactAttribute.Find("gcc") is null)
            return "gcc is not installed: run eng/install-peers.sh.";
        if (options.RoundLength.TotalSeconds is < 1 or > 3600)
            return "--round-length must be from 1s to 1h.";
        try
        {
            Directory.CreateDirectory(options.Artifacts);
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"Cannot create the directory for artifacts: {failure.Message}";
        }
    }

    private static Option<TimeSpan?> Duration(string name, string description) =>
        new(name) { Description = description, HelpName = "time", CustomParser = OptionParsers.ReadDuration };

    private static Option<FileInfo> Executable(string name, string description) =>
        new Option<FileInfo>(name) { Description = description, HelpName = "executable" }.AcceptExistingOnly();
}
