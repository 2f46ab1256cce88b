using System.CommandLine;
using Divvy.Cli.Streams.Leases;
using Divvy.Cli.Streams.Resharding;
using Divvy.Commands.Output;
using Divvy.Lab.Streams;
using Divvy.Lab.Streams.Consuming;
using Divvy.Lab.Streams.Emulation;
using Divvy.Lab.Streams.Production;

namespace Divvy.Cli.Streams;

/// <summary><c>divvy stream</c>.</summary>
internal static class StreamCommand
{
    public static Command Create(CommandConsole console)
    {
        var verb = new StreamVerb(console);
        var leases = new LeaseVerb(verb);
        return new Command("stream", "Create, fill, reshard and read Kinesis streams.")
        {
            EmulatorCommand.Create(console),
            LifecycleCommand.Create(verb),
            ProduceCommand.Create(verb),
            ConsumeCommand.Create(verb),
            MonitorCommand.Create(leases),
            LookCommands.ViewDistribution(leases),
            LookCommands.Analyze(leases),
            LookCommands.Export(leases),
            SplitCommand.Create(verb),
            MergeCommand.Create(verb),
            VerifyCommand.Create(verb),
            LifecycleCommand.Delete(verb),
        };
    }
}
