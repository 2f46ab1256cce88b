using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Lab.HotPartition.Stages;

namespace Divvy.Lab.HotPartition;

/// <summary><c>divvy lab hot-partition up</c>: starts the lab's server, data shards, gateway and monitoring, and keeps
/// them running until it is stopped.</summary>
internal static class UpHotPartitionCommand
{
    /// <summary>What scripts wait for.</summary>
    public const string ReadyPhrase = "The hot-partition lab is up";

    public static Command Create(CommandConsole console)
    {
        var options = new HotOptions(usesKnownPorts: true);
        var cache = TypedOption.Text(
            "--cache", "off", "auto|on|off", "What the gateway caches: hot keys, everything or nothing.");
        cache.AcceptOnlyFromAmong(StringComparer.OrdinalIgnoreCase, "auto", "on", "off");
        var supervised = SupervisedOption.Create();
        var command = new Command("up", "The whole lab: server, four data shards, gateway, Prometheus, traces.")
        {
            cache, supervised,
        };
        options.AddTo(command);
        command.SetAction(async (parsed, cancellationToken) =>
        {
            using var stop = new StopSignal(parsed.GetValue(supervised), cancellationToken);
            var settings = options.Read(parsed) with
            {
                Folder = Directory.CreateTempSubdirectory("divvy-hot-").FullName,
                Cache = parsed.GetRequiredValue(cache).ToLowerInvariant(),
            };
            try
            {
                await using var stack = await HotStack.StartAsync(settings, stop.Token);
                foreach (var line in Hints(settings, stack))
                    await console.Output.WriteLineAsync(line, CancellationToken.None);
                var stopped = stop.WaitAsync();
                var failed = stack.Failed;
                if (await Task.WhenAny(stopped, failed) == failed)
                {
                    var part = await failed;
                    throw new CommandException(
                        ExitCode.Failed, $"{part.Name} exited unexpectedly. Its last lines:\n  {part.Tail}");
                }
            }
            catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
            {
                // Told to stop before it was up: that is a good end as well.
            }
            Directory.Delete(settings.Folder, recursive: true);
            return (int)ExitCode.Ok;
        });
        return command;
    }

    private static IEnumerable<string> Hints(HotSettings settings, HotStack stack)
    {
        var divvy = OwnBinary.CommandName;
        yield return $"{ReadyPhrase}. Where to look:";
        yield return $"  gateway      {settings.Gateway}data/test-key, /stats, /api/v1/gateway";
        yield return $"  shards       {settings.Shard(0)}stats to {settings.Shard(HotSettings.Shards - 1)}stats";
        yield return $"  server       {divvy} shards list -n {HotSettings.Namespace} --server {settings.Admin}";
        yield return stack.HasPrometheus
            ? $"  Prometheus   {HotSettings.At(settings.PrometheusPort)}"
            : "  Prometheus   not started; it starts if installed (Debian: prometheus)";
        yield return stack.HasViewer
            ? $"  traces       {HotSettings.At(settings.TracePort)}"
            : HotPrograms.OwnCollector is { } collector
            ? $"  traces       sent to {collector} ({HotPrograms.CollectorVariable})"
            : "  traces       no viewer started; eng/trace-viewer.sh installs one";
        yield return $"  logs         {settings.Folder}";
        yield return $"Make a key hot:   {divvy} load --profile celebrity --target {settings.Gateway}";
        yield return $"And cool it:      {divvy} load --profile with-caching --target {settings.Gateway}";
    }
}
