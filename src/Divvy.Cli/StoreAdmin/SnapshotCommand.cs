using System.CommandLine;
using System.Globalization;
using Divvy.Commands.Output;
using Divvy.Store.Recovery;

namespace Divvy.Cli.StoreAdmin;

/// <summary><c>divvy store snapshot</c>.</summary>
internal static class SnapshotCommand
{
    public static Command Create(StoreVerb verb) => new("snapshot", "Backups.") { Save(verb), Status(verb) };

    private static Command Save(StoreVerb verb)
    {
        var file = new Argument<string>("FILE") { Description = "The file to write. Must not exist." };
        return verb.Running(
            "save", "Download a snapshot from the first endpoint and verify it.", [file],
            async (call, cancel) =>
            {
                var path = call.Parsed.GetRequiredValue(file);
                var bytes = await SnapshotDownload.SaveAsync(call.Client, path, cancel);
                call.Say(new { File = path, Bytes = bytes }, $"Saved {path}: {bytes} bytes.");
                return ExitCode.Ok;
            });
    }

    private static Command Status(StoreVerb verb)
    {
        var file = RecoveryCommand.FileArgument();
        return verb.Offline(
            "status",
            "Verify a snapshot of the embedded store and show what it contains.",
            [file],
            parsed => StoreRecovery.Inspect(RecoveryCommand.Existing(parsed.GetRequiredValue(file))),
            Describe);
    }

    private static string Describe(SnapshotSummary summary) => string.Create(
        CultureInfo.InvariantCulture,
        $"""
        cluster    {summary.ClusterId:x}
        members    {string.Join(", ", summary.Members)}
        revision   {summary.Revision} (compacted: {summary.CompactedRevision})
        keys       {summary.Keys} in {summary.Records} records
        leases     {summary.Leases}
        users      {summary.Users} (authentication {(summary.AuthEnabled ? "on" : "off")})
        log        term {summary.RaftTerm}, index {summary.RaftIndex}
        size       {summary.Bytes} bytes, whole and undamaged
        """);
}
