using System.Text.Json;
using System.Text.RegularExpressions;
using Divvy.TestKit;
using Divvy.TestKit.Databases;

namespace Divvy.Cli.Tests.Backups;

/// <summary>The backup script, with the settings that the chart and the systemd service give it.</summary>
[Trait("Category", "Slow")]
public sealed partial class ScheduledBackupTests
{
    private static readonly string Chart = Path.Combine(Checkout.Root, "deploy/helm/divvy");
    private static readonly string Units = Path.Combine(Checkout.Root, "deploy/systemd");

    private const string SomeValues = @"values +[1-9]\d?\n";

    [InstalledFact("helm")]
    public async Task CronJob_ForTheStore_SkipsMembersThatAreDownOrCutOff()
    {
        await using var site = new BillingSite();
        await site.StartWithDueTimerAsync();
        var cutOff = $"127.0.0.1:{FreePort.Probe()}";
        await using var lonely = DivvyProcess.Start(
            "server", "--name=a", $"--listen={cutOff}", $"--http=127.0.0.1:{FreePort.Probe()}", $"--data-dir={site.Folder.File("lonely")}",
            $"--peers=a=http://127.0.0.1:{FreePort.Probe()},b=http://127.0.0.1:{FreePort.Probe()}");
        await Eventually.HoldsAsync(async () => (await site.RunAsync($"divvy store status --endpoints {cutOff} || true")).ShouldContain("no leader"));
        await RenderAsync(site, "nodes.discovery=dns");
        site.Variables["BACKUP_ENDPOINTS"].ShouldBe("game-0.game-peers:2379 game-1.game-peers:2379 game-2.game-peers:2379 ");
        site.Variables["BACKUP_ENDPOINTS"] = $"127.0.0.1:{FreePort.Probe()} {cutOff} {site.Admin} ";

        (await site.RunAsync("sh backup.sh")).ShouldMatch(SomeValues);

        (await site.RunAsync($"mv divvy-*.db backup.db; {Recipe.Under("Verifying a backup")[0]}")).ShouldMatch(BillingSite.DueTimer);
    }

    [InstalledFact("helm", "initdb")]
    public async Task CronJob_ForNodesWithoutVolumes_DumpsTheDatabase()
    {
        await using var postgres = new Postgres();
        await postgres.InitializeAsync();
        await using var site = new BillingSite(postgres, hasDisk: false);
        await RenderAsync(site, "nodes.discovery=database");
        (await site.RunAsync("! sh backup.sh")).ShouldContain("no matching schemas");
        await site.StartWithDueTimerAsync();

        (await site.RunAsync("sh backup.sh")).ShouldMatch(SomeValues);

        (await site.RunAsync($"mv divvy-*.dump backup.dump; {Recipe.Under("Verifying a backup")[1]}")).ShouldMatch(BillingSite.DueTimer);
    }

    [InstalledFact("helm", "initdb")]
    public async Task CronJob_ForTheStoreOfNodesWithADatabase_Fails_AndDeletesNoOlderFile()
    {
        await using var postgres = new Postgres();
        await postgres.InitializeAsync();
        await using var site = new BillingSite(postgres);
        await RenderAsync(site, "nodes.discovery=dns");
        site.Variables["BACKUP_ENDPOINTS"] = site.Admin;
        await site.StartWithDueTimerAsync();

        var said = await site.RunAsync("touch divvy-20010101T000000Z.db; ! BACKUP_KEEP=1 sh backup.sh");

        said.ShouldContain("Set BACKUP_ENGINE to postgresql");
        (await site.RunAsync("ls divvy-*.db")).Split('\n').Length.ShouldBe(2);
    }

    [InstalledFact("helm", "initdb")]
    public async Task CronJob_WhoseDumpNeedsANewerServer_Fails_AndDeletesNoOlderDump()
    {
        await using var postgres = new Postgres();
        await postgres.InitializeAsync();
        await using var site = new BillingSite(postgres, hasDisk: false);
        await RenderAsync(site, "nodes.discovery=database");
        await site.StartWithDueTimerAsync();
        await site.RunAsync("""
            touch divvy-20010101T000000Z.dump
            mkdir newer
            printf '#!/bin/sh\n%s "$@" && echo "SET later_timeout = 0;"' "$(command -v pg_restore)" >newer/pg_restore
            chmod +x newer/pg_restore
            """);

        var said = await site.RunAsync("! PATH=$PWD/newer:$PATH BACKUP_KEEP=1 sh backup.sh");

        said.ShouldContain("Use the pg_dump of the server's own version");
        (await site.RunAsync("ls divvy-*.dump")).Split('\n').Length.ShouldBe(2);
    }

    [InstalledFact("helm", "initdb")]
    public async Task CronJob_OfADamagedOrEmptiedSchema_Fails_AndDeletesNoOlderDump()
    {
        await using var postgres = new Postgres();
        await postgres.InitializeAsync();
        await using var site = new BillingSite(postgres, hasDisk: false);
        await RenderAsync(site, "nodes.discovery=database");
        await site.StartWithDueTimerAsync();
        await site.RunAsync("sh backup.sh; mv divvy-*.dump divvy-20010101T000000Z.dump");

        foreach (var (damage, cause) in new[]
        {
            ("DELETE FROM divvy.entries WHERE namespace <> ''", "has no values"),
            ("INSERT INTO divvy.migrations VALUES (0, 0)", "half restored"),
            ("DELETE FROM divvy.migrations WHERE version = 0; DELETE FROM divvy.entries", "half restored"),
        })
        {
            await postgres.AskAsync(damage);
            (await site.RunAsync("! BACKUP_KEEP=1 sh backup.sh")).ShouldContain(cause);
            File.Exists(site.Folder.File("divvy-20010101T000000Z.dump")).ShouldBeTrue();
        }
    }

    [InstalledFact("helm", "initdb")]
    public async Task CronJob_OfAnotherSchemaWithValues_KeepsTheLastDumpOfTheFormerOne()
    {
        await using var postgres = new Postgres();
        await postgres.InitializeAsync();
        await using var site = new BillingSite(postgres, hasDisk: false);
        await RenderAsync(site, "nodes.discovery=database");
        await site.StartWithDueTimerAsync();
        await site.RunAsync("sh backup.sh; mv divvy-*.dump divvy-20010101T000000Z.dump; cp divvy-2001010{1,2}T000000Z.dump");
        await postgres.AskAsync("UPDATE divvy.identity SET id = gen_random_uuid()");

        (await site.RunAsync("BACKUP_KEEP=1 sh backup.sh")).ShouldContain("the last file of a former cluster");

        (await site.RunAsync("ls divvy-2001*.dump")).ShouldBe("divvy-20010102T000000Z.dump");
    }

    [InstalledFact("helm", "initdb")]
    public async Task CronJob_WithAFormerPrimaryAmongItsHosts_DumpsThePromotedServer()
    {
        await using var former = new Postgres();
        await using var promoted = new Postgres();
        await former.InitializeAsync();
        await using var site = new BillingSite(former, hasDisk: false);
        await RenderAsync(site, "nodes.discovery=database");
        await site.StartWithDueTimerAsync();
        await promoted.FollowAsync(former);
        await promoted.PromoteAsync();
        await promoted.AskAsync("CREATE TABLE divvy.after_the_failover ()");

        await site.RunAsync($"PGHOST=127.0.0.1,127.0.0.1 PGPORT={former.Port},{promoted.Port} sh backup.sh");

        (await site.RunAsync("pg_restore --list divvy-*.dump")).ShouldContain("after_the_failover");
    }

    [InstalledFact("systemd-analyze")]
    public async Task Service_DeletesOldBackups_OnlyAfterItHasSavedANewOne()
    {
        (await ChildProcess.RunAsync("systemd-analyze", ["verify", .. Directory.GetFiles(Units, "divvy-backup.*")])).ShouldNotContain("divvy-backup");
        await using var site = new BillingSite();
        var settings = (await File.ReadAllTextAsync($"{Units}/backup.env")).Replace("127.0.0.1:2379", site.Admin)
            .Replace("/opt/divvy/", "").Replace("/var/lib/divvy-backups", "kept");
        var command = (await File.ReadAllLinesAsync($"{Units}/divvy-backup.service")).Single(line => line.StartsWith("ExecStart="))
            .Split('=')[1].Replace("/opt/divvy", $"'{Chart}/files'");
        var before = await site.RunAsync("mkdir kept; touch kept/other.db kept/divvy-200101{10..29}T000000Z.db; ls -A kept");

        (await site.RunAsync($"set -a\n{settings}\n! {command}")).ShouldContain("no member");
        (await site.RunAsync("ls -A kept")).ShouldBe(before);
        await site.StartWithDueTimerAsync();
        await site.RunAsync($"set -a\n{settings}\n{command}");

        var after = (await site.RunAsync("ls -A kept")).Split('\n');
        var saved = after.Except(before.Split('\n')).ShouldHaveSingleItem();
        after.Except([saved]).ShouldBe(before.Split('\n')[7..]);
        (await site.RunAsync($"divvy store snapshot status kept/{saved}")).ShouldContain("whole and undamaged");
    }

    /// <summary>Gives the site the job's script and variables, for the values in the manual.</summary>
    private static async Task RenderAsync(BillingSite site, string values)
    {
        await File.WriteAllTextAsync(site.Folder.File("values.yaml"), Recipe.Under("With the Helm chart")[1]);
        var job = await site.RunAsync($"helm template game '{Chart}' --kube-version=1.34.0 -f values.yaml --set image=a,{values} -s templates/backup.yaml");
        var script = job.Split("backup.sh: ")[1].Split('\n')[0];
        await File.WriteAllTextAsync(site.Folder.File("backup.sh"), JsonSerializer.Deserialize<string>(script));
        foreach (var variable in Variable().Matches(job).Select(match => match.Groups))
            site.Variables[variable[1].Value] = variable[2].Value.Replace("/var/backups/divvy", ".").Replace("dotnet /app/divvy.dll", "env divvy");
    }

    [GeneratedRegex("""\{name: (BACKUP_\w+), value: "?(.*?)"?\}""")]
    private static partial Regex Variable();
}
