using System.CommandLine;
using Divvy.Commands.Output;

namespace Divvy.Lab.Benchmarking;

/// <summary><c>divvy bench</c>.</summary>
internal static class BenchCommand
{
    public const string Name = "bench";

    public static Command Create(CommandConsole console)
    {
        var options = new BenchOptions();
        var runner = new BenchRunner(console, options);
        var command = new Command(
            Name,
            "Load any etcd v3 server, with the flags, keys and report of etcd's own benchmark; exit code 1 if a "
                + "request failed.")
        {
            PutBench.Create(runner),
            RangeBench.Create(runner),
            TxnPutBench.Create(runner),
            TxnMixedBench.Create(runner),
            StmBench.Create(runner),
            WatchBench.Watch(runner),
            WatchBench.Latency(runner),
            WatchGetBench.Create(runner),
            LeaseKeepAliveBench.Create(runner),
            MvccBench.Create(runner, options),
        };
        options.AddTo(command);
        command.Subcommands.Add(CompareCommand.Create(console, options));
        command.Subcommands.Add(StreamsBench.Create(console, options));
        return command;
    }
}
