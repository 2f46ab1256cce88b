using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Streams;
using Divvy.Commands.Streams.Leases;
using Divvy.Streams.Consuming;
using Divvy.Streams.Hosting;
using Divvy.Streams.Leases;

namespace Divvy.Cli.Streams.Leases;

/// <summary><c>divvy stream release</c>.</summary>
internal static class ReleaseCommand
{
    private const string Description = "Deliver a record again that a lease table has quarantined after crashes.";

    public static Command Create(StreamVerb verb)
    {
        var options = new LeaseOptions();
        var lease = new Argument<string>("LEASE") { Description = "The lease's key, as the worker reports it." };
        var command = verb.Create("release", Description, options.All, async (call, stop) =>
        {
            var key = call.Parsed.GetRequiredValue(lease);
            await ReleaseAsync(options.Read(call.Parsed, call.Console, "operator", call.Stream), key, stop);
            call.Say(new { Released = key }, "Released. One more crash quarantines the record again.");
            return ExitCode.Ok;
        });
        command.Add(lease);
        return command;
    }

    private static async Task ReleaseAsync(StreamConsumerOptions options, string key, CancellationToken stop)
    {
        if (options.LeaseStore != LeaseStoreKind.Table)
            throw new CommandException(ExitCode.Usage, "for leases at Divvy's servers, use 'divvy quarantine release'");
        try
        {
            if (!await LeaseStores.ReleaseRecordAsync(options, key, stop))
                throw new CommandException(ExitCode.NotFound, $"no record of lease '{key}' is quarantined");
        }
        catch (LeaseStoreException failure)
        {
            throw new CommandException(ExitCode.Unreachable, failure.Message, failure);
        }
    }
}
