using Divvy.Commands.Output;
using Divvy.Lab.Load.Pacing;
using Divvy.Server.Addresses;

namespace Divvy.Lab.Load.Profiles;

/// <summary>A profile, sent to a gateway.</summary>
internal sealed class ProfileLoad(CommandConsole console, ServerList? target)
{
    public const string DefaultTarget = "http://127.0.0.1:8000";

    /// <summary>Sends it, and prints what came of it.</summary>
    /// <returns>The exit code: 1 when a limit of the profile was missed.</returns>
    public async Task<int> RunAsync(
        LoadProfile profile, TimeSpan duration, TimeSpan timeout, OutputFormat format, CancellationToken stop)
    {
        if (target is { Servers.Count: > 1 })
            throw new CommandException(ExitCode.Usage, "--target is one gateway; start a load for each.");
        using var client = ClientOf(target?.Servers[0] ?? new Uri(DefaultTarget), timeout);
        var recorder = new ProfileRecorder(profile);
        var runner = new ProfileRunner(profile, client, duration, recorder, TimeProvider.System);
        await runner.PrepareAsync(stop);
        var running = runner.RunAsync(stop);
        if (console.IsInteractive && format == OutputFormat.Table)
            await OpenLoop.ShowAsync(() => recorder.Progress, runner.Total, running);
        var report = recorder.Report(await running);
        if (format == OutputFormat.Json)
            console.WriteJson(ProfileJson.Of(report));
        else
            ProfilePrinter.Print(console.Output, report);
        return (int)(report.Passed ? ExitCode.Ok : ExitCode.Failed);
    }

    public static HttpClient ClientOf(Uri gateway, TimeSpan timeout) =>
        new(OpenLoop.Connections()) { BaseAddress = gateway, Timeout = timeout };
}
