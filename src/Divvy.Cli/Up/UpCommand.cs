using System.CommandLine;
using Divvy.Cli.Serving;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Server.Addresses;

namespace Divvy.Cli.Up;

/// <summary><c>divvy up</c>.</summary>
internal static class UpCommand
{
    public static Command Create(CommandConsole console)
    {
        var shards = TypedOption.Number("--shards", 20, 1, 100_000, "Shards of the namespace 'default'.");
        var instances = TypedOption.Number("--instances", 3, 0, 100, "Instances, one child process each.");
        var etcd = new ExternalEtcdFlags();
        var nodes = TypedOption.Number(
            "--nodes", 1, 1, 5, "The number of servers. 3 replicate the embedded store and tolerate one failure.");
        nodes.Validators.Add(result =>
        {
            if (!result.Errors.Any() && result.GetValueOrDefault<int>() > 1
                && result.GetResult(etcd.Endpoints) is { Implicit: false })
                result.AddError("--nodes applies to the embedded store; with --etcd there is none.");
        });
        var folder = TypedOption.Text(
            "--data-dir", "DIR",
            "The directory for the embedded store's state, journals and logs. Default: a "
                + "temporary directory, and a single node keeps its state in memory.");
        var listen = TypedOption.Listen(
            "--listen", ListenAddress.Loopback(ServerCommand.DefaultListenPort), "etcd v3 API and Divvy's gRPC.");
        var http = TypedOption.Listen(
            "--http", ListenAddress.Loopback(ServerCommand.DefaultHttpPort), "The admin API.");
        foreach (var address in new[] { listen, http })
        {
            // The instances, the table and the hints have to know the port before it is bound.
            address.Require(
                given => given.Port != 0,
                $"{address.Name} needs a fixed port here: instances cannot connect to port 0.");
        }
        var supervised = SupervisedOption.Create();
        var command = new Command("up", "Run one server or three, and instances that share their shards.")
        {
            shards, instances, nodes, etcd.All, folder, listen, http, supervised,
        };
        command.Validators.Add(result =>
        {
            if (!StoreOptions.Given(result, etcd.Endpoints)
                && etcd.All.FirstOrDefault(option => StoreOptions.Given(result, option)) is { } orphan)
                result.AddError($"{orphan.Name} needs --etcd.");
        });
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var settings = new UpSettings
            {
                Shards = parsed.GetValue(shards),
                Instances = parsed.GetValue(instances),
                Etcd = parsed.GetValue(etcd.Endpoints),
                AddEtcd = server => etcd.ReadInto(server, parsed, console.Variable),
                Nodes = parsed.GetValue(nodes),
                KeepsState = parsed.GetValue(folder) is not null,
                Folder = Folder(parsed.GetValue(folder)),
                Listen = parsed.GetValue(listen),
                Http = parsed.GetValue(http),
            };
            using var stop = new StopSignal(parsed.GetValue(supervised), cancellationToken);
            await new UpRun(settings, console).RunAsync(stop);
            return (int)ExitCode.Ok;
        });
        return command;
    }

    private static string Folder(string? given) =>
        CommandException.Writing($"cannot write to --data-dir '{given}'", () =>
        {
            if (given is null)
                return Directory.CreateTempSubdirectory("divvy-up-").FullName;
            var folder = Directory.CreateDirectory(given).FullName;
            File.WriteAllText(Path.Combine(folder, UpRun.InstancesLog), "");
            return folder;
        });
}
