using System.CommandLine;
using Divvy.Commands.Admin;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Gateway.Admin;
using Spectre.Console;

namespace Divvy.Cli.Gateways;

/// <summary><c>divvy hot</c>: what is hot at a gateway, what is done about it, and what it brings.</summary>
internal static class HotCommand
{
    private const string Standard = "http://127.0.0.1:8001";
    private const string Path = "gateway";

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    public static Command Create(CommandConsole console)
    {
        var gateway = TypedOption.Servers("--gateway", $"The gateway's operator address. Default: {Standard}.");
        var once = TypedOption.Flag("--once", "Print once and exit.");
        var cool = TypedOption.Text("--cool", "KEY", "Resume caching this key while it is hot.");
        var leave = TypedOption.Text("--leave", "KEY", "Use no cache or replica for this key, even when it is hot.");
        var cache = TypedOption.Text("--cache", "auto|on|off", "Change which reads are cached.");
        var credentials = new CredentialOptions();
        var format = OutputOption.Create();
        var command = new Command(
            "hot", "Watch the hot keys and shards of a gateway, and change their mitigation.")
        {
            gateway, once, cool, leave, cache, format, credentials.All,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            using var stop = new StopSignal(false, cancellationToken);
            var asked = parsed.GetValue(gateway)?.Servers ?? [new Uri(Standard)];
            using var client = new AdminClient(asked, credentials.Read(parsed, console, asked))
            {
                Advice = "Start one with 'divvy gateway', or specify its operator address with --gateway.",
            };
            var call = new CommandCall(console, parsed, parsed.GetValue(format));
            GatewayView? changed = null;
            if (parsed.GetValue(cache) is { } mode)
                changed = await client.PostAsync<GatewayView>($"{Path}/cache", new CacheChange(mode, null), stop.Token);
            if (parsed.GetValue(cool) is { } hot)
                changed = await client.PostAsync<GatewayView>(KeyPath(hot), null, stop.Token);
            if (parsed.GetValue(leave) is { } left)
                changed = await client.DeleteAsync<GatewayView>(KeyPath(left), stop.Token);
            var isWatching = console.IsInteractive && call.Format == OutputFormat.Table && !parsed.GetValue(once);
            if (changed is not null || !isWatching)
                Print(call, changed ?? await client.GetAsync<GatewayView>(Path, stop.Token));
            else
                await WatchAsync(client, stop.Token);
            return (int)ExitCode.Ok;
        });
        return command;
    }

    private static string KeyPath(string key) => $"{Path}/keys/{Uri.EscapeDataString(key)}/cooling";

    private static Task WatchAsync(AdminClient client, CancellationToken stop) =>
        AnsiConsole.Live(new Text("querying the gateway")).StartAsync(async live =>
        {
            try
            {
                while (!stop.IsCancellationRequested)
                {
                    live.UpdateTarget(HotView.Render(await client.GetAsync<GatewayView>(Path, stop)));
                    live.Refresh();
                    await Task.Delay(Period, stop);
                }
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // Ctrl-C: that is how watching ends.
            }
        });

    private static void Print(CommandCall call, GatewayView view)
    {
        if (call.Format == OutputFormat.Json)
        {
            call.Console.WriteJson(view);
            return;
        }
        call.Note(HotView.Summary(view));
        call.Show(view, HotView.Keys, "No key is requested much more often than the others.");
        call.Note("");
        call.Show(view, HotView.Shards, "No request has come through this gateway lately.");
    }
}
