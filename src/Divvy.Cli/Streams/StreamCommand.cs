using System.CommandLine;
using Divvy.Cli.Streams.Leases;
using Divvy.Cli.Streams.Resharding;
using Divvy.Commands.Streams;

namespace Divvy.Cli.Streams;

/// <summary><c>divvy stream</c>.</summary>
internal static class StreamCommand
{
    /// <summary>The group, including three commands that the lab provides.</summary>
    public static Command Create(StreamVerb verb, Command emulator, Command produce, Command consume)
    {
        var leases = new LeaseVerb(verb);
        return new Command("stream", "Create, fill, reshard and read Kinesis streams.")
        {
            emulator,
            LifecycleCommand.Create(verb),
            produce,
            consume,
            MonitorCommand.Create(leases),
            LookCommands.ViewDistribution(leases),
            LookCommands.Analyze(leases),
            LookCommands.Export(leases),
            ReleaseCommand.Create(verb),
            SplitCommand.Create(verb),
            MergeCommand.Create(verb),
            VerifyCommand.Create(verb),
            LifecycleCommand.Delete(verb),
        };
    }
}
