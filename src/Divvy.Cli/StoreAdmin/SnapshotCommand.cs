using System.CommandLine;
using System.Globalization;
using Divvy.Access.Text;
using Divvy.Commands.Output;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Store.Recovery;

namespace Divvy.Cli.StoreAdmin;

/// <summary><c>divvy store snapshot</c>.</summary>
internal static class SnapshotCommand
{
    public static Command Create(StoreVerb verb) =>
        new("snapshot", "Backups.") { Save(verb), Status(verb), Export(verb) };

    private static Command Save(StoreVerb verb)
    {
        var file = new Argument<string>("FILE") { Description = "The file to write. Must not exist." };
        return verb.Running(
            "save", "Download a snapshot from the first endpoint and verify it.", [file],
            async (call, cancel) =>
            {
                var path = call.Parsed.GetRequiredValue(file);
                var source = call.Client.Endpoints[0];
                var status = await call.Client.CallAsync(source, EtcdMethods.Status, new StatusRequest(), cancel);
                long bytes;
                using (var bar = verb.Progress("Saving"))
                    bytes = await SnapshotDownload.SaveAsync(call.Client, path, bar.Report, cancel);
                call.Say(new { File = path, Bytes = bytes }, $"Saved {path}: {bytes} bytes.");
                if (status.Leader == 0)
                {
                    await call.Console.Error.WriteLineAsync(
                        $"Warning: {source.Authority} has no leader, so the snapshot can lack any later writes.",
                        CancellationToken.None);
                }

                return ExitCode.Ok;
            });
    }

    private static Command Status(StoreVerb verb)
    {
        var file = RecoveryCommand.FileArgument();
        var skip = RecoveryCommand.SkipHashCheck();
        return verb.Offline(
            "status",
            "Verify a snapshot of the embedded store or of etcd, and show what it contains.",
            [file, skip],
            parsed =>
            {
                using var bar = verb.Progress("Reading");
                return StoreRecovery.Inspect(
                    RecoveryCommand.Existing(parsed.GetRequiredValue(file)), bar.Report, parsed.GetValue(skip));
            },
            Describe);
    }

    private static Command Export(StoreVerb verb)
    {
        var file = RecoveryCommand.FileArgument();
        var skip = RecoveryCommand.SkipHashCheck();
        var target = new Argument<string>("TARGET") { Description = "The file to write. Must not exist." };
        var passwords = new Option<string>("--passwords")
        {
            Description = "A file with lines USER:PASSWORD. Needed for passwords that were set on the embedded store.",
            HelpName = "FILE",
        };
        return verb.Offline(
            "export",
            "Convert a snapshot for 'etcdutl snapshot restore'.",
            [file, target, passwords, skip],
            parsed =>
            {
                using var bar = verb.Progress("Converting");
                var (revision, keys) = Backups.Export(
                    RecoveryCommand.Existing(parsed.GetRequiredValue(file)), parsed.GetRequiredValue(target),
                    ReadPasswords(parsed.GetValue(passwords)), bar.Report, parsed.GetValue(skip));
                return new Exported(parsed.GetRequiredValue(target), revision, keys);
            },
            done => $"Exported revision {done.Revision} to {done.File}; keys: {done.Keys}.");
    }

    private static Dictionary<string, string> ReadPasswords(string? path)
    {
        var passwords = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (index, line) in (path is null ? [] : File.ReadLines(RecoveryCommand.Existing(path))).Index())
        {
            if (!string.IsNullOrWhiteSpace(line)
                && (line.Split(':', 2) is not [var user, [_, ..] password] || !passwords.TryAdd(user, password)))
                throw new ArgumentException($"line {index + 1} of {path} is not USER:PASSWORD, or repeats a user");
        }
        return passwords;
    }

    private static string Describe(SnapshotSummary summary) => string.Create(
        CultureInfo.InvariantCulture,
        $"""
        cluster    {(summary.ClusterId == 0 ? "etcd" : $"{summary.ClusterId:x}")}
        members    {string.Join(", ", summary.Members)}
        revision   {summary.Revision} (compacted: {summary.CompactedRevision})
        keys       {summary.Keys} in {summary.Records} records
        values     {summary.Values}{DescribeDatabase(summary.NamespacesInDatabase)}
        leases     {summary.Leases}
        users      {summary.Users} (authentication {(summary.AuthEnabled ? "on" : "off")})
        log        term {summary.RaftTerm}, index {summary.RaftIndex}
        size       {summary.Bytes} bytes, {(summary.IsVerified ? "whole and undamaged" : "not verified: no checksum")}
        """);

    /// <summary>The backup script of the chart reads this text.</summary>
    private static string DescribeDatabase(IReadOnlyList<string> spaces) => spaces.Count == 0
        ? ""
        : $" (those of {SafeText.Visible(string.Join(", ", spaces))} are in a database, and not in this file)";

    private sealed record Exported(string File, long Revision, long Keys);
}
