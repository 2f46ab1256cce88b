using System.CommandLine;
using System.CommandLine.Parsing;
using Divvy.Client.Http;
using Divvy.Client.Routing;
using Divvy.Client.Servers;
using Divvy.Commands.Admin;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Lab.Load.Pacing;
using Divvy.Lab.Load.Profiles;

namespace Divvy.Lab.Load;

/// <summary><c>divvy load</c>.</summary>
internal static class LoadCommand
{
    private static readonly TimeSpan TableTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Refresh = TimeSpan.FromMilliseconds(200);

    public static Command Create(CommandConsole console)
    {
        var (servers, credentials) = (ServerListOption.Create(), new CredentialOptions());
        var space = NamespaceOption.Create();
        var rps = TypedOption.Number(
            "--rps", 100, 1, 100_000, "Requests per second. With --target, the default is the profile's rate.");
        rps.Aliases.Add("--rate");
        var duration = TypedOption.Duration(
            "--duration", Duration.Seconds(10), "How long to run. With --target, the default is 2m.");
        var warmUp = TypedOption.Duration(
            "--warm-up", default, "The initial period in which latencies and gaps are ignored; failures always count.");
        var keys = TypedOption.Number("--keys", 10_000, 1, int.MaxValue, "The number of distinct keys.");
        var timeout = TypedOption.Duration(
            "--timeout", Duration.Seconds(10), "A request fails if it has no response by then, retries included.");
        var profile = TypedOption.Text(
            "--profile", LoadProfile.Uniform, string.Join('|', LoadProfile.Names),
            "The key distribution. All but uniform go to --target.");
        profile.AcceptOnlyFromAmong(StringComparer.OrdinalIgnoreCase, LoadProfile.Names);
        var target = TypedOption.Servers(
            "--target", $"The gateway of the hot-partition lab. Default: {ProfileLoad.DefaultTarget}.");
        var format = OutputOption.Create();
        var supervised = SupervisedOption.Create();
        var command = new Command("load", "Send requests through the router; exit code 1 if one failed.")
        {
            servers, space, rps, duration, warmUp, keys, timeout, profile, target, format, supervised, credentials.All,
        };
        command.Validators.Add(Refuse(target, profile, servers, space, warmUp, keys));
        command.SetAction(async (parsed, cancellationToken) =>
        {
            using var stop = new StopSignal(parsed.GetValue(supervised), cancellationToken);
            if (IsForGateway(parsed.GetResult(target), parsed.GetValue(profile)))
            {
                return await new ProfileLoad(console, parsed.GetValue(target)).RunAsync(
                    LoadProfile.Of(parsed.GetRequiredValue(profile), Given(rps)),
                    Given(duration)?.Value ?? LoadProfile.StandardDuration,
                    parsed.GetValue(timeout).Value,
                    parsed.GetValue(format),
                    stop.Token);
            }
            var settings = new LoadSettings
            {
                RequestsPerSecond = parsed.GetValue(rps),
                Duration = parsed.GetValue(duration).Value,
                WarmUp = parsed.GetValue(warmUp).Value,
                Keys = parsed.GetValue(keys),
                Timeout = parsed.GetValue(timeout).Value,
                IsSupervised = parsed.GetValue(supervised),
            };
            var asked = ServerListOption.Read(parsed.GetValue(servers), console);
            var routing = new ShardRouterOptions { Namespace = parsed.GetRequiredValue(space), Servers = [.. asked] };
            routing.Credentials = credentials.Read(parsed, console, asked);
            var report = await RunAsync(console, settings, routing, parsed.GetValue(format), stop.Token);
            console.Write(parsed.GetValue(format), report, LoadPrinter.Print);
            return (int)(report.Failed == 0 ? ExitCode.Ok : ExitCode.Failed);

            T? Given<T>(Option<T> option)
                where T : struct =>
                parsed.GetResult(option) is { Implicit: false } ? parsed.GetValue(option) : null;
        });
        return command;
    }

    /// <summary>What is about the router has no meaning for a gateway; to pass over it would surprise.</summary>
    private static Action<CommandResult> Refuse(
        Option target, Option<string> profile, params IReadOnlyList<Option> ofTheRouter) => result =>
    {
        if (!IsForGateway(result.GetResult(target), result.GetValue(profile)))
            return;
        foreach (var option in ofTheRouter.Where(option => result.GetResult(option) is { Implicit: false }))
            result.AddError($"{option.Name} applies to the SDK's router; this load goes to --target, a gateway.");
    };

    private static bool IsForGateway(OptionResult? target, string? profile) =>
        target is { Implicit: false }
        // While the command line is checked, what was not typed has no value yet.
        || !LoadProfile.Uniform.Equals(profile ?? LoadProfile.Uniform, StringComparison.OrdinalIgnoreCase);

    private static async Task<LoadReport> RunAsync(
        CommandConsole console,
        LoadSettings settings,
        ShardRouterOptions routing,
        OutputFormat format,
        CancellationToken stop)
    {
        // On a busy machine the pool adds no threads, and the load would measure its own queue.
        ThreadPool.GetMinThreads(out var workers, out var ports);
        ThreadPool.SetMinThreads(Math.Max(workers, 32), ports);
        await using var channels = ServerChannels.Connect(routing.Servers, new() { Credentials = routing.Credentials });
        await using var router = CommandException.Checked(() => new ShardRouter(routing, channels));
        router.Start();
        await WaitForTableAsync(router, routing.Servers, stop);
        using var client = new HttpClient(new ShardRoutingHandler(router) { InnerHandler = OpenLoop.Connections() })
        {
            BaseAddress = new Uri("http://shards/"),
            Timeout = Timeout.InfiniteTimeSpan,
        };
        var recorder = new LoadRecorder(settings.WarmUp);
        var runner = new LoadRunner(
            settings, client, key => router.Find(key)?.Shard.Value, recorder, TimeProvider.System)
        {
            Whereabouts = key => Whereabouts(router, key),
        };
        var running = runner.RunAsync(stop);
        if (settings.IsSupervised)
            await console.Error.WriteLineAsync(ReadyPhrases.Load, CancellationToken.None);
        if (console.IsInteractive && format == OutputFormat.Table)
            await OpenLoop.ShowAsync(() => recorder.Progress, runner.Total, running);
        return recorder.Report(await running);
    }

    private static string Whereabouts(ShardRouter router, string key) =>
        router.Find(key) is { Owner: { } owner } route
            ? $"{route.Shard} is at {owner.Instance}, {route.Address}"
            : $"no instance serves it: see 'divvy instances -n {router.Namespace}'";

    private static async Task WaitForTableAsync(ShardRouter router, IList<Uri> servers, CancellationToken stop)
    {
        var table = router.WaitForTableAsync(stop);
        for (var waited = Refresh; await Task.WhenAny(table, Task.Delay(Refresh, stop)) != table; waited += Refresh)
        {
            stop.ThrowIfCancellationRequested();
            var failure = router.LastFailure;
            if (failure is { IsDenial: true })
                throw new CommandException(ExitCode.Denied, failure.Detail, failure);
            if (waited >= TableTimeout)
            {
                throw new CommandException(
                    ExitCode.Unreachable,
                    $"no routing table of {router.Namespace} came from {string.Join(", ", servers)} within "
                        + $"{TableTimeout.TotalSeconds:0} s: {failure?.Detail ?? "no server has responded"}",
                    failure);
            }
        }
        await table;
    }
}
