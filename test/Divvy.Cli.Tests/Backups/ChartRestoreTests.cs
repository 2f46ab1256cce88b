using System.Text.Json;
using System.Text.RegularExpressions;
using Divvy.TestKit;

namespace Divvy.Cli.Tests.Backups;

/// <summary>The rendered restore Jobs, with a directory for each volume and a script in place of the cluster's DNS.
/// </summary>
[Trait("Category", "Slow")]
public sealed partial class ChartRestoreTests : IAsyncLifetime
{
    private const string Snapshot = "divvy-20300131T030000Z.db";
    private const string Restore = "sh restore.sh";
    private const string ListData = "find game-? -type f -not -path '*/restores/*' -exec cksum {} + | sort";

    private readonly MemberProcesses members = new();

    public Task InitializeAsync() => members.RunAsync("""
        mkdir bin backups
        printf '#!/bin/sh\n[ "$2" = game-peers ] || exit 1\n[ -e pods ] || exit 2\n' >bin/getent
        chmod +x bin/getent
        """);

    public async Task DisposeAsync() => await members.DisposeAsync();

    [InstalledFact("helm", "flock")]
    public async Task Jobs_ForNodes_RestoreOnce_AndTheLastNodeMayBeLate()
    {
        await members.RunAsync("openssl rand -hex 32 >secret");
        await RestoreClusterAsync("nodes", member => members.StartNode(member, $"--node-secret-file={members.Folder.File("secret")}"));
    }

    [InstalledFact("helm", "flock")]
    public async Task Jobs_ForServers_RestoreOnce_AndTheLastServerMayBeLate()
    {
        var workload = await RenderAsync("mode=servers", "workload");
        var arguments = Argument().Matches(workload).Select(match => match.Groups[1].Value).ToList();
        arguments.Count.ShouldBe(2);

        await RestoreClusterAsync("servers", member => members.StartServer(member, [.. arguments.Select(text => Localize(text, member))]));
    }

    [InstalledFact("helm", "flock")]
    public async Task Job_DamagedInterruptedOrRepeated_LosesNoData()
    {
        await using (var site = new BillingSite())
        {
            await site.StartWithDueTimerAsync();
            await site.RunAsync($"divvy store snapshot save '{members.Folder.File("whole.db")}' --endpoints $E");
        }

        var job = (await RenderJobsAsync("mode=nodes"))[0];
        var former = await members.RunAsync($"mkdir -p game-0/node; echo former >game-0/node/data; {ListData}");
        (await members.RunAsync($"! {Restore}", job)).ShouldContain("cannot read");
        await members.RunAsync($"head -c 500 whole.db >backups/{Snapshot}; ! {Restore} && cp whole.db backups/{Snapshot}", job);
        (await members.RunAsync($"touch pods; ! {Restore} && rm pods", job)).ShouldContain("still has pods");
        (await members.RunAsync(ListData)).ShouldBe(former);

        // Each run fails at its second rename, so that the script is interrupted before each of them.
        await members.RunAsync("""
            printf '#!/bin/sh\n! rm moved 2>/dev/null && touch moved && exec %s "$@"\n' "$(command -v mv)" >bin/mv
            chmod +x bin/mv
            touch moved
            """);
        var said = await members.RunAsync($"for run in 1 2 3; do if {Restore}; then exit 1; fi; done; rm bin/mv; {Restore}; {Restore}", job);

        said.ShouldMatch(BillingSite.DueTimer);
        (await members.RunAsync("cat game-0/restores/*/before-*/node/data")).ShouldBe("former");
        (await members.RunAsync($"rm -r game-0/*; ! {Restore}", job)).ShouldContain("the volume has been replaced");
        var added = (await RenderJobsAsync("replicas=4"))[1];
        (await members.RunAsync($"! {Restore}", added)).ShouldContain("it had other members");
        (await members.RunAsync(ListData)).ShouldBeEmpty();
        await members.RunAsync(Restore, (await RenderJobsAsync("restore.bumpRevision=2000000000"))[0]);
    }

    private async Task RestoreClusterAsync(string mode, Action<int> start)
    {
        var all = MemberProcesses.All;
        Array.ForEach(all, start);
        await members.WaitForReadinessAsync(true, all);
        await members.WriteAsync("saved");
        await members.RunAsync($"divvy store snapshot save backups/{Snapshot} --endpoints {members.Admin(0)}");
        await members.WriteAsync("lost");
        var jobs = await RenderJobsAsync($"mode={mode}");
        (await members.RunAsync($"! {Restore}", jobs[0])).ShouldContain("a process uses");
        await members.KillAsync(all);

        foreach (var job in jobs)
            await members.RunAsync(Restore, job);

        start(1);
        start(2);
        await members.WaitForReadinessAsync(true, 1, 2);
        start(0);
        await members.WaitForReadinessAsync(true, all);
        (await members.ReadAsync(0)).ShouldBe("saved");
        (await members.RunAsync($"divvy ns list --server {members.Admin(0)}")).ShouldContain("default (paused)");
        (await members.RunAsync("ls -d game-?/restores/*/before-*/*/member")).Split('\n').Length.ShouldBe(all.Length);

        await members.WriteAsync("newer");
        await members.KillAsync(all);
        foreach (var job in jobs)
            (await members.RunAsync($"! {Restore}", job)).ShouldContain("has been used since");
        Array.ForEach(all, start);
        await members.WaitForReadinessAsync(true, all);
        (await members.ReadAsync(2)).ShouldBe("newer");
    }

    /// <summary>Writes the script, and returns the variables of each Job.</summary>
    private async Task<List<Dictionary<string, string?>>> RenderJobsAsync(string values)
    {
        var parts = (await RenderAsync($"{values},restore.file={Snapshot}", "restore")).Split("kind: Job");
        var script = parts[0].Split("restore.sh: ")[1].Split('\n')[0];
        await File.WriteAllTextAsync(members.Folder.File("restore.sh"), JsonSerializer.Deserialize<string>(script));
        return [.. parts[1..].Select((job, member) => Variable().Matches(job)
            .Select(match => (match.Groups[1].Value, (string?)Localize(match.Groups[2].Value, member)))
            .Append(("RESTORE_WAIT", "1")).ToDictionary())];
    }

    private async Task<string> RenderAsync(string values, string template)
    {
        await File.WriteAllTextAsync(members.Folder.File("values.yaml"), Recipe.Under("With the Helm chart")[1]);
        var chart = Path.Combine(Checkout.Root, "deploy/helm/divvy");
        return await members.RunAsync($"helm template game '{chart}' --kube-version=1.34.0 -f values.yaml --set image=a,{values} -s templates/{template}.yaml");
    }

    /// <summary>As in Kubernetes, a node's restored address is a name, and differs from the one that it then has.
    /// </summary>
    private string Localize(string text, int member) =>
        PodAddress().Replace(text, pod => $"localhost:{members.RaftPorts[int.Parse(pod.Groups[1].Value)]}")
            .Replace("/var/lib/divvy", members.Volume(member)).Replace("/var/backups/divvy", "backups").Replace("dotnet /app/divvy.dll", "env divvy");

    [GeneratedRegex("""\{name: (RESTORE_\w+), value: "?(.*?)"?\}""")]
    private static partial Regex Variable();

    [GeneratedRegex(@"- (--(?:peers|data-dir)=\S+)")]
    private static partial Regex Argument();

    [GeneratedRegex(@"game-([0-2])\.game-peers:\d+")]
    private static partial Regex PodAddress();
}
