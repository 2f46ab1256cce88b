using System.CommandLine;
using Divvy.Cli.Values;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Server.Addresses;
using Divvy.Store;
using Divvy.Store.Recovery;

namespace Divvy.Cli.StoreAdmin;

/// <summary><c>divvy store restore</c> and <c>recover</c>: what is done to data folders while no server runs on
/// them.</summary>
internal static class RecoveryCommand
{
    private static readonly EmbeddedStoreOptions standard = new();

    public static Command Restore(StoreVerb verb)
    {
        var file = FileArgument();
        var folder = Folder("The data directory to create. Must be empty or not exist.");
        var name = TypedOption.Text("--name", standard.Name, "NAME", "This member's name in the new cluster.");
        var peers = TypedOption.Of<PeerList>(
            "--peers",
            "NAME=URL,...",
            "All members of the new cluster. Default: only this member.",
            PeerList.TryParse);
        var token = TypedOption.Text(
            "--cluster-token", standard.ClusterToken, "TEXT",
            "Distinguishes the new cluster from another one with the same snapshot and members.");
        var bump = new RevisionBumpOptions();
        var skip = SkipHashCheck();
        var pauses = TypedOption.Flag("--pause", $"{PendingWork.PauseHelp} Use it for all members or none.");
        return verb.Offline(
            "restore",
            "Create a new cluster member's data directory from a snapshot of the embedded store or of etcd. Each"
                + " member restores the same file with the same --peers.",
            [file, folder, name, peers, token, .. bump.All, skip, pauses],
            parsed =>
            {
                var target = parsed.GetRequiredValue(folder);
                var options = standard with
                {
                    Name = parsed.GetRequiredValue(name),
                    DataDirectory = target,
                    InitialCluster = parsed.GetValue(peers)?.Members ?? [],
                    ClusterToken = parsed.GetRequiredValue(token),
                };
                var pause = parsed.GetValue(pauses) ? new RestorePause() : null;
                using var bar = verb.Progress("Reading");
                var ids = StoreRecovery.Restore(
                    Existing(parsed.GetRequiredValue(file)), options, bump.Read(parsed), bar.Report,
                    parsed.GetValue(skip), pause);
                return new Restored(
                    target, options.Name, StoreCall.Id(ids.ClusterId), StoreCall.Id(ids.MemberId), pause?.ToViews());
            },
            done => $"Restored member {done.Name} ({done.MemberId}) of the new cluster {done.ClusterId} into"
                + $" {done.Folder}. Start a server with the same --name and --peers,"
                + " or a node. Nodes with empty directories need BootstrapExpect set to the number of all nodes,"
                + $" or they can bootstrap another cluster.{Describe(done.Paused)}");
    }

    public static Command Recover(StoreVerb verb)
    {
        var folder = Folder("The data directory of the surviving member. No server may be running on it.");
        var force = TypedOption.Flag(
            "--force-new-cluster",
            "Confirm that the other members are permanently lost, with any writes that only they had.");
        var bump = new RevisionBumpOptions();
        var pauses = TypedOption.Flag("--pause", PendingWork.PauseHelp);
        var command = verb.Offline(
            "recover",
            "Turn one member into a single-member cluster after the majority is permanently lost.",
            [folder, force, .. bump.All, pauses],
            parsed =>
            {
                var options = standard with { DataDirectory = Existing(parsed.GetRequiredValue(folder)) };
                var pause = parsed.GetValue(pauses) ? new RestorePause() : null;
                var member = StoreRecovery.ForceNewCluster(options, bump.Read(parsed), pause);
                return new Recovered(
                    member.ClusterId, member.MemberId, member.Revision, member.UnconfirmedEntries,
                    member.RemovedMembers, pause?.ToViews());
            },
            Describe);
        command.Validators.Add(result =>
        {
            if (!result.GetValue(force))
                result.AddError("--force-new-cluster is missing: confirm that the other members are permanently lost.");
        });
        return command;
    }

    public static Argument<string> FileArgument() => new("FILE") { Description = "The snapshot." };

    public static Option<bool> SkipHashCheck() => TypedOption.Flag(
        "--skip-hash-check", "Accept a file of etcd that has no checksum, such as a copy from its data directory.");

    /// <exception cref="CommandException">It does not exist.</exception>
    public static string Existing(string path) => Path.Exists(path)
        ? path
        : throw new CommandException(ExitCode.NotFound, $"{path} does not exist");

    private static Option<string> Folder(string description) =>
        new Option<string>("--data-dir") { Description = description, HelpName = "DIR", Required = true }
            .Require(folder => !string.IsNullOrWhiteSpace(folder), "--data-dir is empty: name a directory.");

    private static string Describe(List<PausedWork>? paused) =>
        string.Concat((paused ?? []).SelectMany(work => work.ToLines()).Select(line => Environment.NewLine + line));

    private static string Describe(Recovered done)
    {
        var removed = done.RemovedMembers.Count == 0 ? "nobody" : string.Join(", ", done.RemovedMembers);
        return $"Member {StoreCall.Id(done.MemberId)} is now alone in cluster {StoreCall.Id(done.ClusterId)}, at"
            + $" revision {done.Revision}. Removed: {removed}; delete their data; they must never start again."
            + $" Entries kept that were not known to be committed: {done.UnconfirmedEntries}. Start it, then add new"
            + $" members one by one.{Describe(done.Paused)}";
    }

    private sealed record Restored(
        string Folder, string Name, string ClusterId, string MemberId, List<PausedWork>? Paused);

    private sealed record Recovered(
        ulong ClusterId,
        ulong MemberId,
        long Revision,
        int UnconfirmedEntries,
        IReadOnlyList<string> RemovedMembers,
        List<PausedWork>? Paused);
}
